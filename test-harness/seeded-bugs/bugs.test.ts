import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { seededBugs } from './bugs.ts';
import { applyEdits } from './seeded-bug.ts';

const root = resolve(import.meta.dirname, '../..');

test.each(seededBugs)('the edits apply and the test file exists: $name', ({ file, edits, caughtBy }) => {
  const source = readFileSync(resolve(root, file), 'utf8');
  expect(applyEdits(source, edits, file)).not.toBe(source);
  expect(existsSync(resolve(root, caughtBy.file))).toBe(true);
});
