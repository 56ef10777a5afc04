import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as Type from 'typebox';
import { expect, onTestFinished, test } from 'vitest';
import { readTextFile } from '../text-file.ts';
import { parseConfig } from './parse-config.ts';

const entry = Type.Partial(
  Type.Object({ name: Type.String(), size: Type.String(), start: Type.Integer(), cycle: Type.Boolean() }),
);
const schema = Type.Partial(Type.Object({ ...entry.properties, list: Type.Array(entry), notes: Type.Unknown() }));
const rules = { optionalFields: ['start', 'cycle'], decimalFields: ['size'], unusedFields: ['notes'] };
const parse = (text: string) => parseConfig(text, { schema, ...rules, convert: ({ notes: _, ...used }) => used });

async function read(bytes: Buffer): Promise<unknown> {
  const folder = await mkdtemp(join(tmpdir(), 'sluice-yaml-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'file'), bytes);
  return parse(await readTextFile(join(folder, 'file')));
}

const marked = '\ufeffname: Müller\r\nstart: 5\r\n';

test.each([
  ['UTF-8 with a byte order mark and CRLF', Buffer.from(marked)],
  ['UTF-16 from PowerShell', Buffer.from(marked, 'utf16le')],
  ['big-endian UTF-16', Buffer.from(marked, 'utf16le').swap16()],
  ['Windows-1252 in a comment', Buffer.from('# für Müller\nname: "M\\u00fcller"\nstart: 5 # groß', 'latin1')],
])('a file with %s reads like a clean one', async (_, bytes) => {
  expect(await read(bytes)).toEqual({ name: 'Müller', start: 5 });
});

test.each(['\nname: Müller', '\nMüller: 1', '{\n"name": "Müller"}', '\nname: "a #Müller"'])(
  'a name that is saved as Windows-1252 is refused, not read as another name: %j',
  async (text) => {
    await expect(read(Buffer.from(text, 'latin1'))).rejects.toThrow('line 2: the text is not valid UTF-8');
  },
);

test('UTF-16 without a byte order mark is refused with the remedy', async () => {
  await expect(read(Buffer.from('name: alice\nstart: 5\n', 'utf16le'))).rejects.toThrow('Save the file as UTF-8');
});

test.each([
  ['{"list":[{"start":1,\n\t"\\u0073tart" : 2}]}', 'Map keys must be unique'],
  ['start: 1\nstart: 2', 'Map keys must be unique'],
  ['list:\n- strat: 1', 'list[0].strat is an unknown field. The valid fields are name, size, start, cycle'],
  ['\nstrat:', 'strat is an unknown field'],
  ['\nstart: five', 'start must be an integer, but is "five"'],
  ['\nstart: ""', 'start must be an integer, but is ""'],
  ['\nstart: 1.5', 'start must be an integer'],
  ['\nstart: 10.000', '10.000 is ambiguous, because the point could separate thousands. Write 10 or 10000'],
  ['\nstart: 001000', '001000 is ambiguous, because kubectl reads it as an octal number. Write 1000 or 512'],
  ['\nlist: [{ cycle }]', '"cycle" is read as a field without a value'],
  ['start: 1\nname:\u00a0alice\ncycle: true', 'no-break space'],
  ['\n```yaml\nstart: 1\n```', 'Markdown code fence'],
  ['\nname: alice\u00a0', 'no-break space'],
  ['\nname: “alice”', '“alice” has typographic quotes'],
  ['\nname: “INV-"', 'has typographic quotes'],
  ['\nname: «INV-»', 'has typographic quotes'],
  ['\nnotes: &a “alice”\nname: *a', 'has typographic quotes'],
  ['\nstart: {{ .Values.start }}', 'helm template'],
  ['start: 1\n---\nstart: 2', 'a second document'],
  ['\nname:', 'name must be given a value, or be removed'],
  ['{\n"name": null}', 'name must be given a value'],
  ['start: &none\nname: *none', 'name must be given a value'],
  ['\nname: *.example', 'put it in quotes'],
  ['list: &a\n- *a', 'has no complete anchor'],
])('%j is refused with its line and cause', (text, cause) => {
  expect(() => parse(text)).toThrow(/^line 2: /);
  expect(() => parse(text)).toThrow(cause);
});

test.each([
  ['---\n# header\n---\nstart: 1\n---\n', { start: 1 }],
  [
    'list: [{ start: 007 }, { start: 0900 }, { start: 1e+06 }]',
    { list: [{ start: 7 }, { start: 900 }, { start: 1e6 }] },
  ],
  ['name: 1e3\nsize: 1.0e-08', { name: '1e3', size: '0.00000001' }],
  ['{"size": 0.12345678901234567890, "start": null}', { size: '0.12345678901234567890' }],
  ['list: [&a { start: 1, name: b }, { <<: *a, start: }]', { list: [{ start: 1, name: 'b' }, { name: 'b' }] }],
  ['list: [{ cycle: yes, name: ON }, { cycle: Off }]', { list: [{ cycle: true, name: 'ON' }, { cycle: false }] }],
  ['notes: { a:b, c: “d” }', {}],
])('%j is accepted', (text, expected) => {
  expect(parse(text)).toStrictEqual(expected);
});

test('20,000 nested lists are refused with their line', () => {
  expect(() => parse(`\nnotes: ${'['.repeat(20_000)}${']'.repeat(20_000)}`)).toThrow(/^line 2: invalid YAML/);
});
