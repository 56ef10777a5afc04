export { highestMarks, larger, type Marks } from '@sluice/contract';

// Counter values are non-negative, signed 64-bit integers. They are `bigint` in memory and decimal strings when
// serialized.

/**
 * Parses a decimal string from a ledger or status, with or without zero padding. Throws a RangeError for other input.
 */
export function parseValue(text: string): bigint {
  if (!/^\d{1,20}$/.test(text))
    throw new RangeError(`"${text.slice(0, 40)}" is not a decimal number of 1 to 20 digits`);
  return BigInt(text);
}

/** The `count` numbers `first`, `first + step`, and so on. Reservations and responses consist of ranges. */
export interface Range {
  readonly first: bigint;
  /** How many numbers the range contains: from 1 to 10^8, so that count × step stays exact as a double. */
  readonly count: number;
}

/** The numbers issued for one request. */
export interface Grant {
  readonly ranges: readonly Range[];
  readonly epoch: bigint;
  /** The step and texts that were stored with the numbers. They take precedence over the counter's current settings. */
  readonly stored?: { readonly step: bigint; readonly texts: readonly string[] | undefined };
}

export function valuesOf(ranges: readonly Range[], step: bigint): bigint[] {
  const values: bigint[] = [];
  for (const { first, count } of ranges) {
    let value = first;
    for (let index = 0; index < count; index += 1) {
      values.push(value);
      value += step;
    }
  }
  return values;
}

/**
 * Splits `ranges`, in order, into parts of the given sizes. Returns undefined unless the sizes add up to exactly the
 * count of numbers in `ranges`.
 */
export function splitRanges(ranges: readonly Range[], sizes: readonly number[], step: bigint): Range[][] | undefined {
  const source = ranges.values();
  let head = source.next().value;
  const shares: Range[][] = [];
  for (const size of sizes) {
    const share: Range[] = [];
    let missing = size;
    while (missing > 0) {
      if (head === undefined) return undefined;
      const used = Math.min(missing, head.count);
      share.push({ first: head.first, count: used });
      missing -= used;
      const left = head.count - used;
      head = left === 0 ? source.next().value : { first: head.first + BigInt(used) * step, count: left };
    }
    shares.push(share);
  }
  return head === undefined ? shares : undefined;
}
