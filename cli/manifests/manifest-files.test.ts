import { expect, test } from 'vitest';
import { formatManifest, parseManifests } from './manifest-files.ts';

const read = (text: string | Buffer) => parseManifests(Buffer.from(text), 'in.yaml');
const script = 'kind: A\nscript: |\n  one\n  two\n';

test.each([
  ['a byte order mark', `\uFEFF${script}`],
  ['CRLF', script.replaceAll('\n', '\r\n')],
  ['UTF-16 from PowerShell', Buffer.from(`\uFEFF${script}`, 'utf16le')],
  [
    'comments, empty documents and the notice of an OCI chart',
    `Pulled: chart:1\n---\n# Source: a\n---\n${script}---\n`,
  ],
  ['JSON', '{\n\t"kind": "A",\n\t"script": "one\\ntwo\\n"\n}'],
  ['a List', JSON.stringify({ kind: 'List', items: [{ kind: 'A', script: 'one\ntwo\n' }] })],
  ['a typed list', JSON.stringify({ kind: 'AList', items: [{ script: 'one\ntwo\n' }] })],
  ['a merge key, a repeated key and a null field', 'kind: B\nkind: A\n<<: { script: "one\\ntwo\\n" }\nstatus:\n'],
])('reads a file with %s', (_, text) => {
  expect(read(text)).toEqual([{ kind: 'A', script: 'one\ntwo\n' }]);
});

test('scalars have the types that kubectl gives them', () => {
  expect(read('kind: A\nv: [0644, 0, yes, Off, "on", 2024-01-02, 1:30, ., e5]\nlabels: { a: }')).toEqual([
    { kind: 'A', v: [420, 0, true, false, 'on', '2024-01-02', '1:30', '.', 'e5'], labels: { a: '' } },
  ]);
});

test('strings that look like other types are written in quotes', () => {
  const object = { kind: 'A', v: ['on', 'n', '0644', '1.10', '1e3', 'null', '1_000'] };
  expect(formatManifest(object).match(/"/g)).toHaveLength(2 * object.v.length);
  expect(read(formatManifest(object))).toEqual([object]);
});

test.each([
  ['kind: A\nname: {{ .Release.Name }}\n', /in.yaml, line 2: invalid YAML: .*helm template/],
  ['kind: A\n---\nkind: B\nspec:\n\tname: b\n', /in.yaml, line 5: invalid YAML: Tabs/],
  ['kind: A\nspec: *missing\n', /in.yaml, line 2: invalid YAML: .*missing/],
  ['{"kind": "A"}\n{"kind": "B"}\n{"kind" "C"}', /in.yaml, line 3: invalid YAML/],
  ['kind: Service\nspec:\n\u00a0\u00a0type: NodePort', /in.yaml, line 3: .*no-break space/],
  ['kind: A\nspec:\n  args: [\n  x]', /in.yaml, line 4: .*sufficiently indented/],
  [Buffer.from('kind: é', 'latin1'), /in.yaml is not valid UTF-8/],
])('rejects %j', (text, message) => {
  expect(() => read(text)).toThrow(message);
});

test.each([
  ['{ replicas:3 }', 'replicas:3'],
  ['{ limits: { cpu: 0,5 } }', '5'],
  ['{ env: [{ name: HOSTS, value: a,b }] }', 'b'],
  ['{ selector: { app:web } }', 'app:web'],
])('a typo inside braces is refused with its line: %s', (spec, key) => {
  expect(() => read(`kind: Deployment\nspec: ${spec}`)).toThrow(`in.yaml, line 2: "${key}" is read as a field without`);
});

test('a key without a colon is accepted as a label, and in an object that no command reads', () => {
  expect(read('kind: Service\nlabels: { canary }\n---\nkind: ConfigMap\ndata: { a:b }')).toEqual([
    { kind: 'Service', labels: { canary: '' } },
    { kind: 'ConfigMap', data: {} },
  ]);
});

test('an empty value neither widens a selector nor shifts arguments', () => {
  expect(read('kind: A\nselector: { app: , matchLabels: }\nargs: [--prefix, ~, -v]')).toEqual([
    { kind: 'A', selector: { app: '' }, args: ['--prefix', '', '-v'] },
  ]);
});

test.each([
  ['a stream of JSON objects from jq', '{\n  "kind": "A",\n  "status": null\n}\n{"kind":"B"}\n'],
  ['JSON files with byte order marks', '\ufeff{"kind":"A"}\ufeff{"kind":"B"}'],
  ['files with a byte order mark after the separator', '\ufeffkind: A\n---\n\ufeffkind: B\n'],
  ['files with a byte order mark before the separator', '\ufeff---\nkind: A\n\ufeff---\nkind: B\n'],
  ['files with byte order marks and no separator', '\ufeffkind: A\n\ufeffkind: B\n'],
])('reads every object of %s', (_, text) => {
  expect(read(text)).toEqual([{ kind: 'A' }, { kind: 'B' }]);
});

test.each([
  ['\tindented\nline\n', '"\\tindented\\nline\\n"'],
  ['\n\tindented', '"\\n\\tindented"'],
  ['a\u2028b', '"a\\u2028b"'],
  ['0X1F', '"0X1F"'],
])('the string %j is written in a form that kubectl reads', (text, written) => {
  expect(formatManifest({ text })).toBe(`---\ntext: ${written}\n`);
});

test('a deeply nested object can be read and written', () => {
  const objects = read(`kind: A\nspec: ${'{ a: '.repeat(398)}1${' }'.repeat(398)}`);
  expect(read(objects.map(formatManifest).join(''))).toEqual(objects);
});

test('files that are concatenated without --- are refused, because the last object would replace the first', () => {
  const object = (name: string) => `apiVersion: apps/v1\nkind: Deployment\nmetadata: { name: ${name} }\n`;
  expect(() => read(object('a') + object('b'))).toThrow('in.yaml, line 4: a second object starts here');
});
