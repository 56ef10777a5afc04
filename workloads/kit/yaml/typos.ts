/** Recognizes typing mistakes that are valid YAML, and would silently change what a file means. */
import { isScalar, type Pair, type YAMLMap } from 'yaml';

/** Describes the likely typo if `pair` has no colon. Inside braces, YAML reads such text as a key without a value. */
export function missingValueTypo(pair: Pair, map: YAMLMap): string | undefined {
  if (pair.value !== null || !isScalar(pair.key)) return undefined;
  const text = pair.key.source ?? '';
  const [, field, value] = /^([A-Za-z][\w./-]*)\s*[:=\s]\s*(.+)$/s.exec(text) ?? [];
  if (field !== undefined) return `"${text}" is read as a field without a value. Write "${field}: ${value}"`;
  const previous = map.items[map.items.indexOf(pair) - 1]?.value;
  if (!isScalar(previous) || previous.type !== 'PLAIN') return `"${text}" has no value. Write "${text}: <value>"`;
  const split = `the comma in "${previous.source},${text}" ends the value`;
  if (/\d$/.test(previous.source ?? '') && /^\d/.test(text))
    return `${split}. Write numbers with a decimal point and without thousands separators`;
  return `${split}, and "${text}" has no value. Put the whole value in quotes, or write "${text}: <value>"`;
}
