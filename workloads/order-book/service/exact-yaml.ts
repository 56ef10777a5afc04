import { parseDocument, visit } from 'yaml';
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

/** Allows 10,000 accounts to share nested anchors, and still stops a document that expands exponentially. */
const MAX_ALIAS_COUNT = 1_000_000;

/** Parses YAML with merge keys, and returns every number as a Numeral. */
export function parseExactYaml(text: string): unknown {
  try {
    // The operator writes JSON, for which this parser is many times faster.
    return JSON.parse(text, (_key, value, { source = '' }: { source?: string } = {}) =>
      typeof value === 'number' ? new Numeral(value, source) : value,
    );
  } catch {
    return parseYaml(text);
  }
}

function parseYaml(text: string): unknown {
  const document = parseDocument(text, { merge: true });
  if (document.errors.length > 0) throw document.errors[0];
  visit(document, {
    Scalar: (key, node) => {
      if (key !== 'key' && typeof node.value === 'number') node.value = new Numeral(node.value, node.source ?? '');
    },
  });
  return document.toJS({ maxAliasCount: MAX_ALIAS_COUNT });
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
