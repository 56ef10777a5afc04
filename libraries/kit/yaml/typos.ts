/** Recognizes mistakes that are valid YAML with another meaning, and that a schema cannot see. */
import { isScalar, type Pair } from 'yaml';

/** Inside braces, YAML reads text without a colon as a key without a value. */
export function keyTypo({ key, value }: Pair): string | undefined {
  if (value !== null) return scalarTypo(key);
  return `"${key}" is read as a field without a value. Inside braces, a comma ends a value, and a colon needs a space after it`;
}

/** Describes what an editor, a web page or a word processor has put into a key or value. */
export function scalarTypo(node: unknown): string | undefined {
  if (!isScalar(node)) return undefined;
  const text = node.source ?? '';
  if (text.includes('\ufffd') || text.includes('\0')) return 'the text is not valid UTF-8. Save the file as UTF-8';
  if (node.type !== 'PLAIN') return undefined;
  if (/^[‘’“”„«»].*[‘’“”«»"']$/.test(text)) return `${text} has typographic quotes. Use straight quotes (")`;
  if (/^[\s\u200b\u2060]|[\s\u200b\u2060]$/.test(text))
    return 'the line has a no-break space or another invisible character. Use ordinary spaces';
  return undefined;
}
