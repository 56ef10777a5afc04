/** Recognizes common mistakes in files that were typed or pasted. Many are valid YAML with another meaning. */
import { isMap, isScalar, type Pair, type YAMLMap } from 'yaml';

/** Spaces that web pages and word processors insert, and that YAML reads as text. */
const UNUSUAL_SPACE = /[\u00a0\u2000-\u200b\u202f\u205f\u2060\u3000]/;
const TEMPLATE = 'the file has a {{ placeholder }}. If it is a Helm template, render it with "helm template" first';

/** Describes the likely typo in the key of `pair`, which is an item of `map`. */
export function keyTypo(pair: Pair, map: YAMLMap): string | undefined {
  if (isMap(pair.key)) return TEMPLATE;
  if (!isScalar(pair.key)) return undefined;
  const text = pair.key.source ?? '';
  return pastedTextTypo(pair.key) ?? (pair.value === null ? missingColon(text, pair, map) : undefined);
}

/** Describes an unquoted key or value that starts or ends with an unusual space, or is in typographic quotes. */
export function pastedTextTypo(node: unknown): string | undefined {
  if (!isScalar(node) || node.type !== 'PLAIN') return undefined;
  const text = node.source ?? '';
  if (/^[‘’“”„«»].*[‘’“”«»"']$/.test(text))
    return `${text} has typographic quotes. Replace them with straight quotes (")`;
  return unusualSpace(text.slice(0, 1) + text.slice(-1));
}

/** Finds text that is not YAML, as the cause of a syntax error at `errorOffset`. */
export function foreignText(text: string, errorOffset: number): { offset: number; cause: string } | undefined {
  const fence = text.search(/^(```|~~~)/m);
  if (fence >= 0) return { offset: fence, cause: 'this line is a Markdown code fence. Remove it' };
  // A line that is not understood continues the line before it, so the error can be one line off.
  const start = text.lastIndexOf('\n', errorOffset - 1) + 1;
  const [lines = ''] = /^.*\n?.*/.exec(text.slice(start)) ?? [];
  const before = text.lastIndexOf('\n', start - 2) + 1;
  for (const [offset, near] of [
    [start, lines],
    [before, text.slice(before, start)],
  ] as const) {
    const space = unusualSpace(near);
    if (space !== undefined) return { offset: offset + near.search(UNUSUAL_SPACE), cause: space };
    const comment = near.search(/(?<=^|\s)\/[/*]/);
    if (comment >= 0) return { offset: offset + comment, cause: 'comments start with #, not with // or /*' };
    if (near.includes('{{')) return { offset: offset + near.indexOf('{{'), cause: TEMPLATE };
  }
  return undefined;
}

function unusualSpace(text: string): string | undefined {
  const code = UNUSUAL_SPACE.exec(text)?.[0].charCodeAt(0);
  if (code === undefined) return undefined;
  const name = code === 0xa0 ? 'a no-break space' : 'a Unicode space';
  return `the line has ${name} (U+${code.toString(16).toUpperCase().padStart(4, '0')}). Replace it with an ordinary space`;
}

/** Inside braces, YAML reads text without a colon as a key without a value. */
function missingColon(text: string, pair: Pair, map: YAMLMap): string {
  const space = unusualSpace(text);
  if (space !== undefined) return space;
  const [, field, value] = /^([A-Za-z][\w./-]*)\s*[:=\s]\s*(.+)$/s.exec(text) ?? [];
  if (field !== undefined) return `"${text}" is read as a field without a value. Write "${field}: ${value}"`;
  const previous = map.items[map.items.indexOf(pair) - 1]?.value;
  if (!isScalar(previous) || previous.type !== 'PLAIN') return `"${text}" has no value. Write "${text}: <value>"`;
  const split = `the comma in "${previous.source},${text}" ends the value`;
  if (/\d$/.test(previous.source ?? '') && /^\d/.test(text))
    return `${split}. Write numbers with a decimal point and without thousands separators`;
  return `${split}, and "${text}" has no value. Put the whole value in quotes, or write "${text}: <value>"`;
}
