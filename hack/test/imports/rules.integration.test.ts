import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { importable } from './rules.ts';

const root = resolve(import.meta.dirname, '../../..');

/** The files of a small test repository, each with its import and the rule that the import violates, if any. */
const imports: readonly [file: string, imported: string, rule: string | undefined][] = [
  ['operator/controllers/order-book/plan.ts', './objects.ts', undefined],
  ['operator/controllers/order-book/objects.ts', '../children/pod.ts', undefined],
  ['operator/controllers/order-book/a.ts', '../sequence-counter/plan.ts', 'imports of operator/controllers/order-book'],
  ['operator/controllers/order-book/b.ts', '@sluice/kit', 'imports of operator/controllers/order-book'],
  ['operator/controllers/order-book/c.ts', '../../main.ts', 'imports of operator/controllers/order-book'],
  ['operator/runtime/kube/client.ts', '../cache/store.ts', 'imports of operator/runtime/kube'],
  ['operator/runtime/queue/a.test.ts', '../cache/store.ts', undefined],
  ['operator/runtime/queue/b.test.ts', '../../api/index.ts', 'imports of tests of operator/runtime/queue'],
  ['operator/main.ts', './runtime/cache/store.ts', 'packages by name'],
  ['operator/flags.ts', './flags.test.ts', 'ships no tests'],
  ['operator/exit.ts', './nowhere.ts', 'resolves'],
  ['operator/runtime/watch/lines.ts', './state.ts', 'no cycles'],
  // A cycle is reported only once.
  ['operator/runtime/watch/state.ts', './lines.ts', undefined],
  ['workloads/new-program/main.ts', './flags.ts', 'has an entry'],
  ['hack/build/images/build.ts', '../../../bench/runtime/main.ts', 'imports of hack'],
  ['test-e2e/drills/scale.test.ts', './failover.test.ts', 'drills are independent'],
  ['workloads/kit/config.ts', '../../hack/build/images/build.ts', 'imports of workloads/kit'],
];
const imported = [
  'operator/controllers/children/pod.ts',
  'operator/controllers/sequence-counter/plan.ts',
  'operator/runtime/cache/store.ts',
  'operator/api/index.ts',
  'operator/flags.test.ts',
  'workloads/kit/index.ts',
  'workloads/new-program/flags.ts',
  'bench/runtime/main.ts',
  'test-e2e/drills/failover.test.ts',
];

interface Cruise {
  readonly summary: { readonly violations: readonly { from: string; rule: { name: string } }[] };
}

let checkout: string;
let broken: Map<string, string[]>;

beforeAll(async () => {
  checkout = mkdtempSync(join(tmpdir(), 'sluice-imports-'));
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(join(checkout, file)), { recursive: true });
    writeFileSync(join(checkout, file), text);
  };
  for (const file of imported) write(file, 'export {};\n');
  for (const [file, specifier] of imports) write(file, `import '${specifier}';\n`);
  write('tsconfig.json', '{}');
  write('package.json', '{ "name": "small", "workspaces": ["workloads/kit"] }');
  write('workloads/kit/package.json', '{ "name": "@sluice/kit", "exports": { ".": "./index.ts" } }');
  mkdirSync(join(checkout, 'node_modules/@sluice'), { recursive: true });
  symlinkSync('../../workloads/kit', join(checkout, 'node_modules/@sluice/kit'));

  const program = join(root, 'node_modules/dependency-cruiser/bin/dependency-cruiser.mjs');
  const config = join(root, 'dependency-cruiser.config.ts');
  const args = [
    program,
    '--config',
    config,
    '--output-type',
    'json',
    'operator',
    'workloads',
    'hack',
    'bench',
    'test-e2e',
  ];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: checkout, maxBuffer: 2 ** 26 });
  const { violations } = (JSON.parse(stdout) as Cruise).summary;
  broken = new Map(imports.map(([file]) => [file, []]));
  for (const { from, rule } of violations) broken.get(from)?.push(rule.name);
}, 120_000);
afterAll(() => rmSync(checkout, { recursive: true }));

test.each(imports)('%s imports %s: %s', (file, _specifier, rule) => {
  expect(broken.get(file)).toEqual(rule === undefined ? [] : [rule]);
});

test('the table cannot allow an import from a higher layer or from an unknown folder', () => {
  expect(() => importable('operator/api', ['operator/controllers/children'])).toThrow('is in a higher layer');
  expect(() => importable('operator/api', ['operator/nothing'])).toThrow('has no entry');
});
