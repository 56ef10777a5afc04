// Exact arithmetic on decimal strings without a sign. A function that does not say otherwise expects well-formed text.

/** Captures the digits before and after the point. */
export const DECIMAL = /^(0|[1-9]\d*)(?:\.(\d+))?$/;

export function decimalPlaces(text: string): number {
  return text.split('.')[1]?.length ?? 0;
}

/** Returns `text` as a number of 10^-`scale`, rounded down. */
export function decimalUnits(text: string, scale = decimalPlaces(text)): bigint {
  const [whole = '', fraction = ''] = text.split('.');
  return BigInt(whole + fraction.slice(0, scale).padEnd(scale, '0'));
}

/** Like `decimalUnits`, but returns undefined if `text` is malformed or would be rounded. */
export function wholeUnits(text: string, scale: number): bigint | undefined {
  const [, whole, fraction = ''] = DECIMAL.exec(text) ?? [];
  return whole === undefined || /[1-9]/.test(fraction.slice(scale)) ? undefined : decimalUnits(text, scale);
}

/** Formats the non-negative integer `units` with its last `scale` digits after the decimal point. */
export function decimalText(units: bigint | number, scale: number): string {
  const digits = units.toString().padStart(scale + 1, '0');
  return scale === 0 ? digits : `${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

/** Expands an exponent, as in 1.2e-7. Returns any other text, and a number too long for an amount, unchanged. */
export function withoutExponent(text: string): string {
  const [, whole, fraction = '', exponent] = /^(\d{1,40})\.?(\d{0,40}?)0{0,40}e([+-]?0?\d{1,2})$/i.exec(text) ?? [];
  if (whole === undefined) return text;
  const scale = fraction.length - Number(exponent);
  return decimalText(BigInt(whole + fraction + '0'.repeat(Math.max(0, -scale))), Math.max(0, scale));
}

export function addDecimals(a: string, b: string): string {
  const scale = Math.max(decimalPlaces(a), decimalPlaces(b));
  return decimalText(decimalUnits(a, scale) + decimalUnits(b, scale), scale);
}

/** The result can be negative. */
export function subtractDecimals(a: string, b: string): string {
  const scale = Math.max(decimalPlaces(a), decimalPlaces(b));
  const units = decimalUnits(a, scale) - decimalUnits(b, scale);
  return units < 0n ? `-${decimalText(-units, scale)}` : decimalText(units, scale);
}

export function multiplyDecimals(a: string, b: string): string {
  return decimalText(decimalUnits(a) * decimalUnits(b), decimalPlaces(a) + decimalPlaces(b));
}

export function isSameDecimal(a: string, b: string): boolean {
  const scale = Math.max(decimalPlaces(a), decimalPlaces(b));
  return decimalUnits(a, scale) === decimalUnits(b, scale);
}
