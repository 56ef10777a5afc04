import { readFile } from 'node:fs/promises';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

/**
 * Reads UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes when it redirects output. Lines end
 * with LF. An invalid sequence becomes U+FFFD, which `parseConfig` refuses anywhere but in a comment.
 */
export async function readTextFile(path: string): Promise<string> {
  return legacyHookDecode(await readFile(path)).replaceAll(/\r\n?/g, '\n');
}
