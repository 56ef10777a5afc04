import { decimalText } from '@sluice/order-book/api';

// Exact arithmetic on non-negative decimal strings.

const scaleOf = (text: string): number => text.split('.')[1]?.length ?? 0;
const unitsOf = (text: string, scale = scaleOf(text)): bigint =>
  BigInt(text.replace('.', '') + '0'.repeat(scale - scaleOf(text)));

/** The result can be negative. */
export function subtract(a: string, b: string): string {
  const scale = Math.max(scaleOf(a), scaleOf(b));
  const units = unitsOf(a, scale) - unitsOf(b, scale);
  return units < 0n ? `-${decimalText(-units, scale)}` : decimalText(units, scale);
}

export function multiply(a: string, b: string): string {
  return decimalText(unitsOf(a) * unitsOf(b), scaleOf(a) + scaleOf(b));
}
