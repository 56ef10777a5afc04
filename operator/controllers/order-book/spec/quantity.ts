import { quantityValue } from '@sluice/runtime';

export const MEBIBYTE = 2 ** 20;

/**
 * Converts a Kubernetes quantity such as "10Gi" or "1.5e9" to bytes, rounded up. Returns undefined if the quantity is
 * invalid or negative. The result is exact up to 2^53.
 */
export function quantityBytes(text: string): number | undefined {
  const value = quantityValue(text);
  return value === undefined || value < 0 ? undefined : Math.ceil(value);
}
