// Finds references by their field names, which are the same in volumes, projections and environment variables. The
// template is unvalidated, so nothing else is assumed about its shape.
import { isFields } from '../template/validate-shape.ts';

const referenceFields = {
  ConfigMap: ['configMap', 'configMapRef', 'configMapKeyRef'],
  Secret: ['secret', 'secretRef', 'secretKeyRef'],
};

/** Returns the names of the ConfigMaps or Secrets that a pod spec refers to, sorted and without duplicates. */
export function referencedNames(pod: unknown, kind: keyof typeof referenceFields): string[] {
  const namesIn = (value: unknown, field: string): string[] => {
    if (Array.isArray(value)) return value.flatMap((item) => namesIn(item, ''));
    if (!isFields(value)) return [];
    if (!referenceFields[kind].includes(field))
      return Object.entries(value).flatMap(([key, item]) => namesIn(item, key));
    const name = value.secretName ?? value.name;
    return typeof name === 'string' ? [name] : [];
  };
  return [...new Set(namesIn(pod, ''))].sort();
}

/** Returns a copy of a pod spec in which each ConfigMap in `names` is replaced by the one that it maps to. */
export function renameConfigMaps<T>(pod: T, names: ReadonlyMap<unknown, string>): T {
  const rename = (value: unknown, field: string): unknown => {
    if (Array.isArray(value)) return value.map((item) => rename(item, ''));
    if (!isFields(value)) return value;
    if (referenceFields.ConfigMap.includes(field)) return { ...value, name: names.get(value.name) ?? value.name };
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, rename(item, key)]));
  };
  return rename(pod, '') as T;
}
