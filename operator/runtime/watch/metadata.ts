import { isRecord } from '../kube/object.ts';

type Json = Record<string, unknown>;

/** Maximum length of a name, UID or timestamp in metadata. No valid value in the Kubernetes API is this long. */
const MAX_NAME = 1_024;

const isText = (value: unknown): boolean => typeof value === 'string';
/** Reports whether `value` is a non-empty string of plausible length. An object whose name fails this is not cached. */
export const isName = (value: unknown): value is string =>
  typeof value === 'string' && value !== '' && value.length <= MAX_NAME;

function holdsOnly(value: object, check: (entry: unknown) => boolean): boolean {
  for (const key in value) if (!check(value[key as keyof typeof value])) return false;
  return true;
}

const isTexts = (value: unknown): boolean => isRecord(value) && holdsOnly(value, isText);
const isOwner = (value: unknown): boolean =>
  isRecord(value) && isText(value.apiVersion) && isText(value.kind) && isText(value.name) && isText(value.uid);

/** Runtime checks that each metadata field has its declared type. */
const checks: Readonly<Record<string, (value: unknown) => boolean>> = {
  namespace: isName,
  uid: isName,
  generation: (value) => typeof value === 'number',
  creationTimestamp: isName,
  deletionTimestamp: isName,
  deletionGracePeriodSeconds: (value) => typeof value === 'number',
  labels: isTexts,
  annotations: isTexts,
  finalizers: (value) => Array.isArray(value) && value.every(isText),
  ownerReferences: (value) => Array.isArray(value) && value.every(isOwner),
};

/**
 * Removes the fields of `metadata` that do not have the type that the API specifies. The API server never accepts such
 * fields, but they can come from a proxy, a restored backup or an aggregated API server.
 */
export function dropInvalidFields(metadata: Json): void {
  for (const field in checks) {
    const value = metadata[field];
    if (value !== undefined && checks[field]?.(value) !== true) delete metadata[field];
  }
}
