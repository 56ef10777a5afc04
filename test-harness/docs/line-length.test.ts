import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from './blocks.ts';

const COLUMNS = 120;

/** Tables, code blocks, and a line with only one link or code span cannot be wrapped. */
function unwrappedLines(page: string): string[] {
  const prose = page.replaceAll(/^ *```.*?^ *```/gms, '').replaceAll(/^ *\|.*/gm, '');
  const canBreak = (line: string) => line.replaceAll(/^[\s-]+|\[.*?\]\(.*?\)|`.*?`/g, '').includes(' ');
  return prose.split('\n').filter((line) => line.length > COLUMNS && canBreak(line));
}

test('only prose has to be wrapped', () => {
  const long = 'word '.repeat(30);
  expect(unwrappedLines([long, `| ${long}|`, `- [${long}](a.md).`, '```sh', long, '```'].join('\n'))).toEqual([long]);
});

test(`every page that is not generated wraps at ${COLUMNS} columns`, () => {
  const pages = globSync(['*.md', '{docs,bench}/**/*.md', '{operator,libraries,workloads,test-harness}/*/*.md'], {
    cwd: root,
  });
  expect(pages).toContain('README.md');
  const findings = pages.flatMap((path) => {
    const page = readFileSync(join(root, path), 'utf8');
    return /make generate`; do not edit/.test(page) ? [] : unwrappedLines(page).map((line) => `${path}: ${line}`);
  });
  expect(findings).toEqual([]);
});
