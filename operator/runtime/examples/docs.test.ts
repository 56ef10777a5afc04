import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { seededBugs } from '../../../test-harness/seeded-bugs/bugs.ts';

const runtime = resolve(import.meta.dirname, '..');
const root = resolve(runtime, '../..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const example = (name: string): string => readFileSync(join(import.meta.dirname, name), 'utf8');

const howTo = read('docs/development/writing-an-operator.md');
const guarantees = read('docs/development/runtime.md');

test('docs/development/writing-an-operator.md begins with the example that the integration test runs', () => {
  const [first] = blocks(howTo);
  expect(`${first}\n`).toBe(example('greetings.ts'));
});

test('operator/runtime/README.md has the same example', () => {
  expect(blocks(read('operator/runtime/README.md'))).toEqual(blocks(howTo).slice(0, 1));
});

test('every other code block on the page is part of a tested example file', () => {
  const files = ['guests.ts', 'guests.test.ts', 'greetings.test.ts'].map((name) => flat(example(name)));
  const pieces = blocks(howTo).slice(1);
  expect(pieces.length).toBeGreaterThan(5);
  expect(pieces.filter((piece) => !files.some((file) => file.includes(flat(piece))))).toEqual([]);
});

test.for([
  ['docs/development/runtime.md', guarantees],
  ['docs/development/writing-an-operator.md', howTo],
  ['docs/development/dot-i.md', read('docs/development/dot-i.md')],
] as const)('every file that %s names exists', ([, page]) => {
  const named = [...page.matchAll(/`((?:[\w.-]+\/)+[\w.-]+\.(?:ts|yaml|md|svg))`/g)].map(([, file = '']) => file);
  const linked = [...page.matchAll(/\]\(([\w./-]+)\)/g)].map(([, file = '']) => join('docs/development', file));
  expect(named.length + linked.length).toBeGreaterThan(2);
  const missing = [...named, ...linked].filter((file) => ![runtime, root].some((from) => existsSync(join(from, file))));
  expect(missing).toEqual([]);
});

test('docs/development/runtime.md has a section for each guarantee, with a test that exists and a seeded bug', () => {
  const sections = [...guarantees.matchAll(/^## (\d)\. [^\n]+\n([\s\S]*?)(?=^## )/gm)];
  expect(sections.map(([, number]) => Number(number))).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
  for (const [, number, text] of sections) {
    expect(text).toMatch(/`[\w/-]+\.test\.ts`/);
    expect(text).toContain('**Limits.**');
    expect(seededBugs.some(({ guarantee }) => guarantee === Number(number))).toBe(true);
  }
});

function blocks(page: string): string[] {
  return [...page.matchAll(/^```ts\n([\s\S]*?)\n```$/gm)].map(([, code = '']) => code);
}

/** Removes the indentation that an excerpt has in its source file. */
function flat(code: string): string {
  return code.replaceAll(/^\s+/gm, '');
}
