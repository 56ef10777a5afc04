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
  ['kind: A\nspec: *missing\n', /in.yaml: invalid YAML: .*missing/],
  [Buffer.from('kind: é', 'latin1'), /in.yaml is not valid UTF-8/],
])('rejects %j', (text, message) => {
  expect(() => read(text)).toThrow(message);
});

test.each([
  ['{ replicas:3 }', 'Write "replicas: 3"'],
  ['{ limits: { cpu: 0,5 } }', 'the comma in "0,5" ends the value'],
  ['{ env: [{ name: HOSTS, value: a,b }] }', 'Put the whole value in quotes'],
  ['{ selector: { app:web } }', 'Write "app: web"'],
])('a typo inside braces is refused with its line: %s', (spec, message) => {
  expect(() => read(`kind: Deployment\nspec: ${spec}`)).toThrow(new RegExp(`in.yaml, line 2: .*${message}`));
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
