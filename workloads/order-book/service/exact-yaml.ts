import { parseYaml, type YamlOptions } from '@sluice/kit';
import { decimalText } from '../exchange/decimal.ts';

/** An unquoted number. It keeps its text, because a double cannot hold every decimal number. */
export class Numeral {
  readonly value: number;
  readonly text: string;

  constructor(value: number, text: string) {
    this.value = value;
    this.text = text;
  }
}

/** Like `parseYaml`, but returns every number as a Numeral. */
export function parseExactYaml(text: string, options: Omit<YamlOptions, 'number'>): unknown {
  return parseYaml(text, { ...options, number: (value, source) => new Numeral(value, source) });
}

/** Returns the text of a Numeral, and any other value unchanged. */
export function asText(value: unknown): unknown {
  return value instanceof Numeral ? value.text : value;
}

/** Like `asText`, but also expands an exponent, because programs write 0.00000001 as 1e-08. */
export function asDecimal(value: unknown): unknown {
  const match = value instanceof Numeral && /^(\d+)\.?(\d*?)0*e([+-]?\d{1,2})$/i.exec(value.text.slice(0, 64));
  if (!match) return asText(value);
  const [, whole, fraction = '', exponent] = match;
  const scale = fraction.length - Number(exponent);
  return decimalText(BigInt(whole + fraction + '0'.repeat(Math.max(0, -scale))), Math.max(0, scale));
}
