/**
 * Returns the nearest-rank quantile of `values` for each of `shares` (0 to 1), or NaN if `values` is empty. The values
 * are sorted only once.
 */
export function quantiles<const S extends readonly number[]>(
  values: ArrayLike<number>,
  shares: S,
): { [K in keyof S]: number };
export function quantiles(values: ArrayLike<number>, shares: readonly number[]): number[] {
  const sorted = Float64Array.from(values).sort();
  return shares.map((share) => sorted[Math.max(0, Math.ceil(sorted.length * share) - 1)] ?? Number.NaN);
}

export interface Spread {
  readonly median: number;
  readonly min: number;
  readonly max: number;
}

/**
 * Returns the median, minimum and maximum, or NaN for an empty input. The median of an even count is the mean of the
 * middle two values.
 */
export function spread(values: ArrayLike<number>): Spread {
  const sorted = Float64Array.from(values).sort();
  const low = sorted[Math.floor((sorted.length - 1) / 2)] ?? Number.NaN;
  const high = sorted[Math.ceil((sorted.length - 1) / 2)] ?? Number.NaN;
  return { median: (low + high) / 2, min: sorted[0] ?? Number.NaN, max: sorted.at(-1) ?? Number.NaN };
}

export function median(values: ArrayLike<number>): number {
  return spread(values).median;
}

/** Returns the median and the 99th percentile of the field `time`. */
export function gap<Time extends string>(
  seen: readonly Readonly<Record<Time, number>>[],
  time: Time,
): { readonly p50: number; readonly p99: number } {
  const [p50, p99] = quantiles(
    seen.map((one) => one[time]),
    [0.5, 0.99],
  );
  return { p50, p99 };
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
