import { isUtf8 } from 'node:buffer';
import { readFile } from 'node:fs/promises';

/**
 * Reads UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes when it redirects output. Lines end
 * with LF. An invalid UTF-8 sequence becomes a lone surrogate, which `parseYaml` refuses anywhere but in a comment.
 */
export async function readTextFile(path: string): Promise<string> {
  const bytes = await readFile(path);
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[bytes.toString('hex', 0, 2)];
  // Concatenated files have a byte order mark at the start of each part.
  const text = new TextDecoder(encoding)
    .decode(bytes)
    .replaceAll(/\r\n?/g, '\n')
    .replaceAll(/(?<=^|\n)\ufeff+/g, '');
  return encoding !== undefined || isUtf8(bytes) ? text : text.replaceAll('\ufffd', '\udc80');
}
