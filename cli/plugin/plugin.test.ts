import { formatTable, printable } from '@sluice/kit/terminal-text';
import { KubeApiError } from '@sluice/runtime';
import { VirtualClock } from '@sluice/runtime/testing';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { commandGroups } from '../command-groups.ts';
import { loadCommands } from '../load-commands.ts';
import { runPlugin } from '../testing/run-plugin.ts';
import { formatDuration, parseSeconds } from './duration.ts';
import { PendingError, UsageError } from './errors.ts';
import { outputOption, timeoutOption } from './flags.ts';
import { type CommandGroup, createPlugin } from './plugin.ts';
import { nameOf, parseReference } from './references.ts';
import { createTerminal } from './terminal.ts';
import { showView } from './view.ts';
import { waitFor } from './wait.ts';

const echo: CommandGroup = ({ program, localAction }) => {
  program
    .command('group')
    .command('echo <name>')
    .addOption(outputOption())
    .addOption(timeoutOption(60))
    .action(
      localAction(async ({ print, flags }, name: string, own: object) =>
        print(JSON.stringify({ name, ...flags, ...own })),
      ),
    );
};

describe('command lines', () => {
  test.for([
    '-n shop --context prod group echo a -o json --timeout 5m',
    'group -nshop echo --context=prod -ojson a --timeout 300',
    'group echo a -n=shop -o=json --timeout=4m60s --context prod',
  ])('%s', async (line) => {
    const { stdout } = await runPlugin([echo], line.split(' '));
    expect(JSON.parse(stdout)).toEqual({ name: 'a', namespace: 'shop', context: 'prod', output: 'json', timeout: 300 });
  });

  test.for([
    ['-o wide', 'json, yaml'],
    ['--timeout 5min', 'such as 30s'],
    ['--timeout=-1', 'such as 30s'],
    ['--timeout=', 'such as 30s'],
    ['-n a/b', 'lowercase'],
    ['--wach', 'unknown option'],
  ] as const)('%s is a usage error', async ([flags, message]) => {
    const result = await runPlugin([echo], `group echo a ${flags}`.split(' '));
    expect(result).toEqual({ code: 2, stdout: '', stderr: expect.stringContaining(message) });
  });

  test.for([
    [new Error('no'), 1],
    [new UsageError('no'), 2],
    [new PendingError('no'), 3],
    [new AggregateError([new Error('no')]), 1],
  ] as const)('%s exits with %i', async ([error, code]) => {
    const fail: CommandGroup = ({ program, localAction }) =>
      program.action(localAction(() => Promise.reject<undefined>(error)));
    expect(await runPlugin([fail], [])).toEqual({ code, stdout: '', stderr: 'kubectl sluice: no\n' });
  });

  test('a command loads only its own group, and any other argument loads all', async () => {
    const namesFor = async (first: string) =>
      createPlugin(await loadCommands(first)).program.commands.map((command) => command.name());
    const all = await namesFor('--help');
    expect(await namesFor('status')).toEqual(['status']);
    expect(await namesFor('constructor')).toEqual(all);
    for (const name of all) expect(await namesFor(name)).toContain(name);
  });

  test('--version after a command belongs to that command', async () => {
    const { stderr } = await runPlugin(commandGroups, ['set', 'image', 'shop', 'shop:2', '--version']);
    expect(stderr).toContain("option '--version <version>' argument missing");
  });

  test.for(['version --client', '--version'])('%s needs no kubeconfig', async (line) => {
    const result = await runPlugin(commandGroups, [...line.split(' '), '--kubeconfig', 'missing']);
    expect(result).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^Plugin: \d\S+\nPlugin build: \S+, commit \S+\n$/),
    });
  });
});

test('a duration of less than an hour survives formatting and parsing', async () => {
  await fc.assert(fc.property(fc.nat(3_599), (seconds) => parseSeconds(formatDuration(seconds * 1_000)) === seconds));
  expect(formatDuration(parseSeconds('50h20m') * 1_000)).toBe('2d2h');
});

test('references accept the spellings of kubectl, and reject other kinds and invalid names', () => {
  for (const kind of ['ob', 'OrderBook', 'orderbooks', 'orderbook.sluice.dev', 'orderbooks.v1alpha1.sluice.dev']) {
    expect(parseReference(`${kind}/spot`)).toEqual({ kind: 'OrderBook', name: 'spot' });
  }
  expect(() => nameOf({ kind: 'AppDeployment' }, 'ob/spot')).toThrow('applies to AppDeployment');
  expect(() => parseReference('deploy/shop')).toThrow('orderbook (ob)');
  for (const text of ['ob/', 'ob/a/b', '..']) expect(() => parseReference(text)).toThrow('not a resource name');
});

test('text cannot control the terminal or add rows to a table', () => {
  expect(printable('a\x1b[2J\r\u202eü\n')).toBe('a\\u001b[2J\\u000d\\u202eü\n');
  expect(formatTable(['A', 'B'], [['x\ny', undefined]])).toBe('A    B\nx y  -');
});

function recording(screen: object = {}) {
  const written: string[] = [];
  const stream = { write: (text: string) => written.push(text), ...screen };
  const stop = new AbortController();
  return { written, stop, signal: stop.signal, clock: new VirtualClock(), ...createTerminal(stream, stream) };
}

test('a redraw erases wrapped rows, but not a warning', () => {
  const { written, redraw, warn } = recording({ isTTY: true, columns: 4, rows: 24 });
  redraw('123456\n1');
  redraw('a');
  warn('w');
  redraw('b');
  expect(written.join('')).toBe('123456\n1\n\x1b[3A\x1b[Ja\nWarning: w\nb\n');
});

test('a wait outlasts a server error, repeats its progress and times out with the last state', async () => {
  const session = recording();
  const outcome = waitFor(session, 'x', 15, async () => {
    if (session.written.length === 0) throw new KubeApiError(503, 'ServiceUnavailable', 'restarting');
    return { waiting: 'starting' };
  }).catch((error: unknown) => error);
  await session.clock.advance(20_000);
  expect(await outcome).toEqual(new PendingError('timed out after 15s waiting for x: starting'));
  expect(session.written.map((line) => line.split(': ')[1])).toEqual(['restarting\n', 'starting\n', 'starting\n']);
});

test('a watch prints only changes, and continues after an outage', async () => {
  const session = recording();
  const results = [1, 1, new Error('down'), new Error('down')];
  const watching = showView(session, { watch: true, output: 'yaml' }, async () => {
    const data = results.shift() ?? 2;
    if (data instanceof Error) throw data;
    return { data, text: '' };
  });
  await session.clock.advance(60_000);
  session.stop.abort();
  await watching;
  expect(session.written).toEqual(['---\n1\n', 'Warning: down. Retrying\n', '---\n2\n']);
});
