import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from './blocks.ts';

const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const AMBIGUOUS = /kubectl (?:-n \S+ )?(?:get|describe|delete|wait|patch|edit|explain) (?:\S+,)?backups?(?![\w.-]).*/g;

test('the manual uses obb, because Velero and CloudNativePG also define backups, and warns of the clash', () => {
  const pages = globSync(['README.md', 'docs/**/*.md'], { cwd: root });
  expect(pages.flatMap((page) => read(page).match(AMBIGUOUS) ?? [])).toEqual([]);
  expect(read('docs/operations/installation.md')).toMatch(/backups\.velero\.io.*backups\.postgresql\.cnpg\.io.*`obb`/s);
});
