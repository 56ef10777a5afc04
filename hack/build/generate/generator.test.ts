import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { differences, type Generator, generate } from './generator.ts';

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'sluice-generate-'));
});
afterEach(() => {
  rmSync(root, { recursive: true });
});

const letters: Generator = {
  name: 'letters',
  directories: ['letters'],
  files: () => [
    { path: 'letters/a.txt', content: 'a\n' },
    { path: 'letters/b.txt', content: 'b\n' },
  ],
};

test('reports and fixes missing, changed and obsolete files', () => {
  mkdirSync(join(root, 'letters'));
  writeFileSync(join(root, 'letters/b.txt'), 'B\n');
  writeFileSync(join(root, 'letters/c.txt'), 'c\n');
  const expected = [
    { path: 'letters/a.txt', kind: 'missing' },
    { path: 'letters/b.txt', kind: 'changed' },
    { path: 'letters/c.txt', kind: 'left over' },
  ];
  expect(differences(root, [letters])).toEqual(expected);
  expect(generate(root, [letters])).toEqual(expected);
  expect(differences(root, [letters])).toEqual([]);
  expect(readFileSync(join(root, 'letters/b.txt'), 'utf8')).toBe('b\n');
});

test('other files outside the generated directories are left alone', () => {
  writeFileSync(join(root, 'mine.txt'), 'mine\n');
  generate(root, [{ ...letters, directories: [] }]);
  expect(readFileSync(join(root, 'mine.txt'), 'utf8')).toBe('mine\n');
});

test('generators can share a generated directory', () => {
  const more: Generator = { name: 'more', directories: [], files: () => [{ path: 'letters/c.txt', content: 'c\n' }] };
  generate(root, [letters, more]);
  expect(differences(root, [letters, more])).toEqual([]);
});

test('two generators cannot write the same file', () => {
  expect(() => differences(root, [letters, letters])).toThrow('letters/a.txt is generated 2 times');
});
