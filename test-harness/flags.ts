/** Parses a flag value as an integer from 1 to `max`. Exits with 2 if it is invalid. */
export function countOf(flag: string, value: string, max: number): number {
  const count = Number(value);
  if (Number.isInteger(count) && count >= 1 && count <= max) return count;
  console.error(`--${flag} must be an integer from 1 to ${max}, but is "${value}".`);
  process.exit(2);
}

/** Returns a flag value if it is one of `all`, and otherwise exits with 2. */
export function oneOf<const T extends string>(flag: string, all: readonly T[], value: string): T {
  const found = all.find((one) => one === value);
  if (found !== undefined) return found;
  console.error(`--${flag} must be one of: ${all.join(', ')}`);
  process.exit(2);
}
