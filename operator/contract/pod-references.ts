// Finds references by their field names, which are the same in volumes, projections and environment variables. The
// template is unvalidated, so nothing else is assumed about its shape.

const isFields = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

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

/** Returns a copy of a pod spec in which each ConfigMap or Secret in `names` is replaced by the one that it maps to. */
export function renameReferences<T>(
  pod: T,
  kind: keyof typeof referenceFields,
  names: ReadonlyMap<unknown, string>,
): T {
  const rename = (value: unknown, field: string): unknown => {
    if (Array.isArray(value)) return value.map((item) => rename(item, ''));
    if (!isFields(value)) return value;
    if (referenceFields[kind].includes(field)) {
      const key = 'secretName' in value ? 'secretName' : 'name';
      return { ...value, [key]: names.get(value[key]) ?? value[key] };
    }
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, rename(item, key)]));
  };
  return rename(pod, '') as T;
}
