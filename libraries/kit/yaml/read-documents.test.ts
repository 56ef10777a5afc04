import { expect, test } from 'vitest';
import { type ReadOptions, readDocuments } from './read-documents.ts';

const read = (text: string, options?: ReadOptions) => Array.from(readDocuments(text, options), (one) => one.toJS());

test.each([
  ['the items of a list', 'a:\n  args: [\n  x,\n  y\n  ]\n  b: 1', { args: ['x', 'y'], b: 1 }],
  ['the fields of a map', 'a:\n  map: {\nx: [\n1]\n}\n  b: 1', { map: { x: [1] }, b: 1 }],
  ['a closing quote', 'a:\n  text: "x\n  "\n  b: \'y\nz\'', { text: 'x ', b: 'y z' }],
])('%s may be indented no further than the key', (_, text, a) => {
  expect(read(text)).toEqual([{ a }]);
});

test.each([
  ['a no-break space after a colon', 'a: 1\nb:\u00a02\nc: 3', /^line 2: .*no-break space \(U\+00A0\)/],
  ['a no-break space after a dash', 'a:\n- x\n-\u00a0y\nc: 3', /^line 3: .*no-break space/],
  ['a Markdown fence', '```yaml\na: 1\n```\n', /^line 1: .*Markdown code fence/],
  ['a closing Markdown fence', 'a: 1\n```\n', /^line 2: .*Markdown code fence/],
  ['a JavaScript comment', '// exported\n{"a": 1}', /^line 1: .*comments start with #/],
  ['20,000 nested lists', `a: 1\nb: ${'['.repeat(20_000)}${']'.repeat(20_000)}`, /^line 2: .*more than 400 levels/],
  ['20,000 nested block lists', `${'- '.repeat(20_000)}a`, /^line 1: .*more than 400 levels/],
  ['a missing quote', 'a: 1\nb: "x\nc: 2\nd: "y"', /^line 2: .*the quote " is not closed/],
  ['a missing bracket', 'a: 1\nb: [x\nc: [2]\n---\nd: 1', /^line 2: .*the bracket \[ is not closed/],
  ['an alias without an anchor', 'a: 1\nhost: *.example', /^line 2: .*put it in quotes/],
  ['an alias inside its anchor', 'a: &a\n  b: *a', /^line 2: .*inside its own anchor/],
])('the error for %s names the line and the cause', (_, text, message) => {
  expect(() => read(text)).toThrow(message);
});

test('a list past its limit is refused before the rest is read', () => {
  const options = { maxItems: { list: 2 } };
  expect(read('list: [a, b, ]\nother: [a, b, c, d]', options)).toHaveLength(1);
  expect(() => read(`list:\n${'- a\n'.repeat(9)}- "`, options)).toThrow('line 5: list must be a list of at most 2');
});

test('a document that would not fit in the heap is refused, but a long stream of documents is read', () => {
  const options = { heapBytes: 100_000 };
  expect(read('---\na: 1\n'.repeat(1_000), options)).toHaveLength(1_000);
  expect(() => read('- a\n'.repeat(1_000), options)).toThrow('too large for the memory of this process');
});
