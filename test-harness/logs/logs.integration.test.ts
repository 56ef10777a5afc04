import {
  appendFileSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from 'vitest';
import { startSyslogNg } from '../servers/syslog-ng.ts';
import { LONG_TAG } from '../tier.ts';
import { type ProgramOutput, recordProgramOutput } from './program-output.ts';

const folder = mkdtempSync(join(tmpdir(), 'sluice-logs-'));
let output: ProgramOutput;
const parse = (lines: readonly string[] = []): Record<string, unknown>[] => lines.map((line) => JSON.parse(line));

beforeAll(async () => {
  output = await recordProgramOutput(inject('kubeconfig'), folder);
}, 600_000);
afterAll(() => rmSync(folder, { recursive: true }));

test.for([
  ['operator', 'sluice-operator', { msg: 'stopping' }],
  ['order-book', 'order-book', { logger: 'access', route: '/v1/orders', sequence: expect.stringMatching(/^\d+$/) }],
  ['backup', 'order-book-backup', { msg: 'stopping' }],
  ['sequence-counter', 'sequence-counter', { logger: 'access', status: 200 }],
  ['order-book-log', 'order-book-log', { msg: 'ready', '@message': 'ready', '@level': 'info', '@module': 'log' }],
  ['drain', 'drain', { msg: 'drain ended', sluiceDrain: 1, drained: 0 }],
] as const)('every line of %s has the shared fields', ([container, name, example]) => {
  const lines = parse(output[container]);
  expect(lines).toContainEqual(expect.objectContaining(example));
  for (const line of lines) {
    expect(line).toMatchObject({
      level: expect.stringMatching(/^(info|warn|error)$/),
      time: expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/),
      name,
      msg: expect.any(String),
    });
  }
});

/** Writes a container's log file as a container runtime does, and returns its path. */
function writeContainerLog(container: string, lines: readonly string[], namespace = 'shop'): string {
  const directory = join(folder, `pods/${namespace}_a-0_1234`, container);
  mkdirSync(directory, { recursive: true });
  const path = join(directory, '0.log');
  writeFileSync(path, lines.map((line) => `2026-01-02T03:04:05.123456789Z stdout F ${line}\n`).join(''));
  return path;
}

function archived(category: string): Record<string, unknown>[] {
  const files = globSync(`${folder}/archive/${category}/shop/*.jsonl`);
  return files.flatMap((file) => parse(readFileSync(file, 'utf8').trimEnd().split('\n')));
}

test('the collector’s image is of a release that supports arm64, and matches its configuration', () => {
  const read = (name: string) => readFileSync(resolve(import.meta.dirname, '../../config/logging', name), 'utf8');
  const [, major, minor] = /newTag: (\d+)\.(\d+)\.\d+/.exec(read('kustomization.yaml')) ?? [];
  // Every release since 4.9 has an image for arm64.
  expect(Number(major) * 100 + Number(minor)).toBeGreaterThanOrEqual(409);
  expect(read('syslog-ng.conf')).toContain(`@version: ${major}.${minor}\n`);
});

test('the collector archives every line unchanged and follows rotation', {
  tags: LONG_TAG,
  timeout: 600_000,
}, async () => {
  // The kubelet does not log the output of a preStop hook.
  const { drain: _, ...programs } = output;
  const app = ['{"logger":"access","path":"/cart"}', '{ "a": [1.5e3, {"b": null}, []], "c": "\\"\\u00e9" }', '{}'];
  const containers = { ...programs, app };
  for (const [container, lines] of Object.entries(containers)) writeContainerLog(container, lines);
  writeContainerLog('coredns', ['an excluded namespace'], 'kube-system');
  const texts = [
    'SLUICE_BACKUP_GAP: "a\\b" is missing.',
    '{"level":"error","err":{"cut":"off"}',
    '{"a":1},"namespace":"other","b":{}',
    "{'a':1}",
  ];
  const rotated = writeContainerLog('recover', texts);
  const config = resolve(import.meta.dirname, '../../config/logging/syslog-ng.conf');
  const collector = await startSyslogNg(
    config,
    { POD_LOGS: `${folder}/pods`, ARCHIVE: `${folder}/archive`, EXCLUDED_NAMESPACES: 'kube-system|sho' },
    folder,
  );
  onTestFinished(collector.stop);

  const record = (container: string, log: Record<string, unknown>) => ({
    namespace: 'shop',
    pod: 'a-0',
    container,
    log,
  });
  const plain = (msg: string) => record('recover', { time: expect.any(String), stream: 'stdout', msg });
  const records = Object.entries(containers).flatMap(([container, lines]) =>
    parse(lines).map((log) => record(container, log)),
  );
  const expected = Map.groupBy([...records, ...texts.map(plain)], ({ log }) =>
    log.logger === 'access' ? 'access' : 'programs',
  );
  for (const [category, wanted] of expected) {
    await expect
      .poll(async () => (await collector.ended()) ?? archived(category))
      .toEqual(expect.arrayContaining(wanted));
    expect(archived(category)).toHaveLength(wanted.length);
  }

  // syslog-ng closes a renamed file without reading it again, so it must poll more often than its default of a second.
  for (const rotation of [1, 2, 3]) {
    appendFileSync(rotated, `2026-01-02T03:04:05.123456789Z stdout F before rotation ${rotation}\n`);
    await sleep(600);
    renameSync(rotated, `${rotated}.20260102-03040${rotation}`);
    writeContainerLog('recover', [`after rotation ${rotation}`]);
    await expect.poll(() => archived('programs')).toContainEqual(plain(`after rotation ${rotation}`));
    expect(archived('programs')).toContainEqual(plain(`before rotation ${rotation}`));
  }
  expect(globSync(`${folder}/archive/*/kube-system`)).toEqual([]);
});
