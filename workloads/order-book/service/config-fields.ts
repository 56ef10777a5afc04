import { asText, Numeral } from './exact-yaml.ts';

/** Returns the map at `where` in the symbols file. Throws if it is not a map or has an unknown field. */
export function fields<Part>(
  value: unknown,
  where: string,
  known: readonly (keyof Part & string)[],
): Record<keyof Part, unknown> {
  if (typeof value !== 'object' || value === null || Array.isArray(value) || value instanceof Numeral)
    throw new Error(`${where} must be a map of ${list(known)}`);
  const unknown = Object.keys(value).find((key) => !known.some((name) => name === key));
  if (unknown !== undefined)
    throw new Error(`${where} has the unknown field "${unknown}": the valid fields are ${list(known)}`);
  return value as Record<keyof Part, unknown>;
}

function list(names: readonly string[]): string {
  return names.join(', ').replace(/, ([^,]*)$/, ' and $1');
}

export function accountName(value: unknown, where: string): string {
  const name = asText(value);
  if (typeof name === 'string' && name !== '' && name.length <= 256 && name.isWellFormed()) return name;
  throw new Error(`${where} must be an account name of 1 to 256 characters`);
}

/** Completes the message for a field that must be a number. */
export function quotesRemedy(value: unknown): string {
  return typeof value === 'string' && /^\d+$/.test(value) ? ': remove the quotes' : '';
}
