import { describe, expect, test } from 'vitest';
import { parseSnippets, readSnippets, taskPages } from './blocks.ts';
import { manifestsIn } from './manifests.ts';
import { entryFor, filledIn, pageSetups } from './page-setups.ts';
import { unknownReferences } from './references.ts';
import { isContained } from './terminal.ts';

describe.each(taskPages)('docs/%s', (page) => {
  const setup = pageSetups[page] ?? {};
  const snippets = readSnippets(page);

  test('every snippet can be run, or is listed with a reason', () => {
    const unhandled = snippets
      .filter((snippet) => (entryFor(setup.notRun, snippet) ?? entryFor(setup.files, snippet)) === undefined)
      .filter((snippet) =>
        snippet.language === 'shell'
          ? !isContained(filledIn(setup, snippet))
          : manifestsIn(page, setup, snippet.text).length === 0,
      );
    expect(unhandled, 'Fix the page, or list the snippet in page-setups.ts.').toEqual([]);
  });

  test('every entry of its setup matches a snippet', () => {
    const entries = Object.keys({ ...setup.notRun, ...setup.files, ...setup.replace });
    expect(entries.filter((entry) => !snippets.some(({ text }) => text.includes(entry)))).toEqual([]);
  });

  test('its commands name only targets, files, flags, fields and conditions that exist', () => {
    const commands = snippets.filter(({ language }) => language === 'shell');
    expect(commands.flatMap(({ text }) => unknownReferences(text))).toEqual([]);
  });
});

test('every setup belongs to a task page', () => {
  expect(taskPages).toEqual(expect.arrayContaining(Object.keys(pageSetups)));
});

test('a page is split into commands and YAML blocks', () => {
  const page = [
    "# One\n```sh\n# comment\na \\\n  b\nc <<'END'\nd\nEND\n```",
    '## Two\n   ```yaml\n   e: 1\n   ```\n```console\n$ f\noutput\n```\n```js\ng\n```',
  ].join('\n');
  expect(parseSnippets(page)).toEqual([
    { language: 'shell', text: 'a \\\n  b', section: 'One' },
    { language: 'shell', text: "c <<'END'\nd\nEND", section: 'One' },
    { language: 'yaml', text: 'e: 1\n', section: 'Two' },
    { language: 'shell', text: 'f', section: 'Two' },
  ]);
});

test.for([
  ['make -s demo dmo FILE=x', 'dmo'],
  ['kubectl apply -f config/samples/none.yaml', 'config/samples/none.yaml'],
  ['kubectl sluice rollout cancel shop', 'kubectl sluice rollout cancel'],
  ['npx sluice-orderbook watch --once --twice', '--twice'],
  ['kubectl wait --for=condition=Published seqc/invoices', 'Published'],
  ["kubectl get appd shop -o jsonpath='{.status.revisions[*].drained}'", '.status.revisions.drained'],
] as const)('the unknown name in "%s" is reported', ([command, name]) => {
  expect(unknownReferences(command)).toEqual([name]);
});

test.for([
  'make demo',
  'kubectl delete ob -A --all',
  'curl https://books.example',
  'npx sluice-counter --data .',
  'x=$(docker ps)',
  'mkdir -p ../data',
])('"%s" is not run', (command) => expect(isContained(command)).toBe(false));
