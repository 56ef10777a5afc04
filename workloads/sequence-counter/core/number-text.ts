import type { NumberFormat } from '@sluice/contract';

// Formats a number for display, such as `INV-000042`. The numeric value remains authoritative.

/** Douglas Crockford's base 32 alphabet. It omits I, L, O and U, which are easily mistaken for other characters. */
const DIGITS = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
/** The check digit is the value modulo 37, which needs five additional symbols. */
const CHECK_DIGITS = `${DIGITS}*~$=U`;

export function textOf(value: bigint, { prefix, suffix = '', padding, encoding }: NumberFormat): string {
  const digits = encoding === 'Decimal' ? String(value) : base32(value);
  const check = encoding === 'Decimal' ? '' : (CHECK_DIGITS[Number(value % 37n)] ?? '');
  return `${prefix}${digits.padStart(padding, '0')}${check}${suffix}`;
}

/** Returns the number that `format` displays as `digits` between its prefix and suffix, if there is one. */
export function numberOf(digits: string, { padding, encoding }: NumberFormat): bigint | undefined {
  const isDecimal = encoding === 'Decimal';
  const symbols = isDecimal ? DIGITS.slice(0, 10) : DIGITS;
  let value = 0n;
  for (const symbol of isDecimal ? digits : digits.slice(0, -1)) {
    if (!symbols.includes(symbol)) return undefined;
    value = value * BigInt(symbols.length) + BigInt(symbols.indexOf(symbol));
  }
  return textOf(value, { prefix: '', padding, encoding }) === digits ? value : undefined;
}

function base32(value: bigint): string {
  let text = '';
  for (let left = value; left > 0n; left >>= 5n) text = `${DIGITS[Number(left & 31n)]}${text}`;
  return text === '' ? '0' : text;
}
