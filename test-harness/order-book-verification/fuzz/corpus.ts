import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

// A corpus file has one input per line, as a JSON string with one character per byte. Text inputs stay readable, and
// diffs show the additions.

const folder = join(import.meta.dirname, 'corpus');

/** Returns the saved inputs of a target, or an empty list if it has no corpus file. */
export function readCorpus(name: string): Uint8Array[] {
  const path = pathOf(name);
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
  return lines.filter((line) => line !== '').map(decodeInput);
}

export function writeCorpus(name: string, inputs: readonly Uint8Array[]): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(pathOf(name), inputs.map((input) => `${encodeInput(input)}\n`).join(''));
}

export function encodeInput(input: Uint8Array): string {
  // Escape everything except printable ASCII, so that no editor alters the file.
  return JSON.stringify(Buffer.from(input).toString('latin1')).replace(
    /[\x7f-\xff]/g,
    (character) => `\\u00${character.charCodeAt(0).toString(16)}`,
  );
}

export function decodeInput(line: string): Uint8Array {
  const text: unknown = JSON.parse(line);
  if (typeof text !== 'string') throw new Error('a line of a corpus must be a JSON string');
  return new Uint8Array(Buffer.from(text, 'latin1'));
}

function pathOf(name: string): string {
  return join(folder, `${name}.jsonl`);
}
