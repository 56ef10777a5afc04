import type { RecoveryResult } from '../backup.ts';
import type { DataShape } from '../data-shape.ts';

// Validators for the values in JSON that a pod or a user wrote.

/** An error that a pod reports. */
export interface ReportedProblem {
  readonly code: string;
  readonly message: string;
}

/** Returns undefined for absent or malformed text. */
export function parseJson(text: string | undefined): unknown {
  try {
    return text === undefined ? undefined : JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Returns the properties of `value`, or none if it is not an object. */
export function propertiesOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}

export function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/** Whether `value` can be a UID, the ID of a backup history or the ID of a key. */
export function isIdentifier(value: unknown): value is string {
  return typeof value === 'string' && /^[\w-]{1,64}$/.test(value);
}

/** Whether `value` is an RFC 3339 time in UTC that the API server accepts. */
export function isTime(value: unknown): value is string {
  if (typeof value !== 'string' || !/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?Z$/.test(value)) return false;
  // Date.parse accepts days that do not exist, such as February 30. The API server does not.
  const timeMs = Date.parse(value);
  return !Number.isNaN(timeMs) && new Date(timeMs).toISOString().startsWith(value.slice(0, 19));
}

export function problemIn(value: unknown): ReportedProblem | undefined {
  const { code, message } = propertiesOf(value);
  return typeof code === 'string' && typeof message === 'string' ? { code, message } : undefined;
}

/** Validates a `RecoveryResult`, whose sequence number may be a string. */
export function recoveryResultIn(value: unknown): RecoveryResult | undefined {
  const { uid, sequence: given, time } = propertiesOf(value);
  const sequence = typeof given === 'string' ? Number(given) : given;
  return isIdentifier(uid) && isCount(sequence) && isTime(time) ? { uid, sequence, time } : undefined;
}

export function dataShapeIn(value: unknown): DataShape | undefined {
  const { symbols, assets = [] } = propertiesOf(value);
  const hasTexts = (item: unknown, ...names: string[]): boolean =>
    names.every((name) => typeof propertiesOf(item)[name] === 'string');
  const hasSymbols = Array.isArray(symbols) && symbols.every((one) => hasTexts(one, 'name', 'tickSize', 'lotSize'));
  const hasAssets = Array.isArray(assets) && assets.every((one) => hasTexts(one, 'name'));
  return hasSymbols && hasAssets ? (value as DataShape) : undefined;
}
