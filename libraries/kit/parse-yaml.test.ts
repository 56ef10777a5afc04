import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parseYaml } from './parse-yaml.ts';
import { readTextFile } from './text-file.ts';

async function read(text: string, encoding: BufferEncoding): Promise<unknown> {
  const folder = await mkdtemp(join(tmpdir(), 'sluice-yaml-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'file'), text, encoding);
  return parseYaml(await readTextFile(join(folder, 'file')));
}

test.each(['\nname: Müller', '\nMüller: 1', '{\n"name": "Müller"}', '\nname: "a #Müller"'])(
  'a name that is saved as Windows-1252 is refused, not read as another name: %j',
  async (text) => {
    await expect(read(text, 'latin1')).rejects.toThrow('line 2: the text is not valid UTF-8');
  },
);

test('concatenated files may each have a byte order mark', async () => {
  expect(await read('\ufeffa: 1\r\n\ufeffb: 2\r\n', 'utf8')).toEqual({ a: 1, b: 2 });
});

test('a comment may have any encoding, and valid text may contain the replacement character', async () => {
  expect(await read('# für Müller\nname: a # groß', 'latin1')).toEqual({ name: 'a' });
  expect(await read('name: Müller\ufffd', 'utf8')).toEqual({ name: 'Müller\ufffd' });
});

test.each([
  ['{"risk":{"maxQuantity":"5"},"risk":{}}', 'keys must be unique'],
  ['{"a":[{"b":1,\n\t"\\u0062" : 2}]}', 'keys must be unique'],
  ['a: 1\na: 2', 'keys must be unique'],
  ['\nstart: 10.000', 'line 2: 10.000 is ambiguous, because the point could separate thousands. Write 10 or 10000'],
  ['\nname: alice\u00a0', 'line 2: the line has a no-break space'],
  ['\nname: “alice”', 'line 2: “alice” has typographic quotes'],
  ['\nprefix: ”INV-”', 'has typographic quotes'],
  ['\nprefix: “INV-"', 'has typographic quotes'],
  ['\nprefix: «INV-»', 'has typographic quotes'],
  ['\nstart: {{ .Values.start }}', 'line 2: the file has a {{ placeholder }}'],
  ['a: 1\n---\na: 2', 'the file has 2 YAML documents'],
  ['\nstart: 001000', 'line 2: 001000 is ambiguous, because kubectl reads it as an octal number. Write 1000 or 512'],
])('%j is refused', (text, message) => {
  expect(() => parseYaml(text)).toThrow(message);
});

test.each([
  ['---\n# header\n---\na: 1\n---\n', { a: 1 }],
  ['a: 007\nb: 0900\nc: "010"', { a: 7, b: 900, c: '010' }],
  ['limits:\nlist: [~]', { list: [null] }],
  ['{"limits":null,"":"\\":","list":[null]}', { '': '":', list: [null] }],
  ['a: &a { b: 1, c: 2 }\nd: { <<: *a, b: }', { a: { b: 1, c: 2 }, d: { c: 2 } }],
  ['jwt: { revoked: { ids: }, jwks: { keys: [{ x5c: }] } }', { jwt: { revoked: {}, jwks: { keys: [{}] } } }],
  [
    '[{ cycle: yes, name: ON }, { cycle: Off }, { cycle: "yes" }]',
    [{ cycle: true, name: 'ON' }, { cycle: false }, { cycle: 'yes' }],
  ],
])('%j is accepted', (text, expected) => {
  expect(parseYaml(text, { booleanFields: ['cycle'], optionalFields: ['limits', 'b'] })).toStrictEqual(expected);
});

test.each([
  ['auth:', 'line 1: auth'],
  ['{\n"jwt": null}', 'line 2: jwt'],
  ['jwt:\n  revoked:\n    issuedBefore: ~', 'line 3: jwt.revoked.issuedBefore'],
  ['ca: &none\nsubjects: *none', 'line 2: subjects'],
  ['jwks: &shared { subjects: }\nlist: [*shared]', 'line 1: jwks.subjects'],
])('an empty field that is not declared optional is refused: %j', (text, place) => {
  expect(() => parseYaml(text)).toThrow(`${place} must be given a value, or be removed`);
});
