import { quantityValue } from '@sluice/runtime';

export const MEBIBYTE = 2 ** 20;

/** Converts a quantity such as "10Gi" to bytes, rounded up. Returns undefined if it is invalid or negative. */
export function quantityBytes(text: string): number | undefined {
  const value = quantityValue(text);
  return value === undefined || value < 0 ? undefined : Math.ceil(value);
}
