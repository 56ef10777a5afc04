import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Surface, sections } from './compare/surface.ts';

const LINE_WIDTH = 120;

export function readSnapshot(folder: string): Surface {
  const entries = sections.map((section) => {
    const file = join(folder, `${section}.json`);
    try {
      return [section, JSON.parse(readFileSync(file, 'utf8')) as unknown];
    } catch (cause) {
      throw new Error(`Cannot read ${file}: ${(cause as Error).message}. Restore the file from git.`, { cause });
    }
  });
  return Object.fromEntries(entries) as Surface;
}

export function writeSnapshot(folder: string, surface: Surface): void {
  mkdirSync(folder, { recursive: true });
  for (const section of sections) writeFileSync(join(folder, `${section}.json`), `${formatJson(surface[section])}\n`);
}

/** Formats JSON for readable diffs: a nested value stays on one line if it fits. */
function formatJson(value: unknown, indent = ''): string {
  const compact = JSON.stringify(value);
  if (typeof value !== 'object' || value === null) return compact;
  if (indent !== '' && indent.length + compact.length <= LINE_WIDTH) return compact;
  const isArray = Array.isArray(value);
  const lines = Object.entries(value).map(
    ([key, member]) => `${indent}  ${isArray ? '' : `${JSON.stringify(key)}: `}${formatJson(member, `${indent}  `)}`,
  );
  return `${isArray ? '[' : '{'}\n${lines.join(',\n')}\n${indent}${isArray ? ']' : '}'}`;
}
