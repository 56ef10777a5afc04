import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { SAMPLE_SYMBOL } from './sample-traffic.ts';

async function dataFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'sluice-start-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  return join(folder, 'new/data');
}

function start(data: string, ...flags: string[]) {
  const ports = ['--book-port=0', '--counter-port=0'];
  const child = spawn(process.execPath, [join(import.meta.dirname, 'main.ts'), '--data', data, ...ports, ...flags]);
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].on('data', (chunk) => {
      output[name] += chunk;
    });
  }
  const exited = once(child, 'close').then(([code]) => ({ code, ...output }));
  const stop = () => {
    child.kill('SIGINT');
    return exited;
  };
  onTestFinished(async () => void (await stop()));
  const printed = async (text: string) => {
    await expect.poll(() => output.stdout + output.stderr, { timeout: 100_000 }).toContain(text);
    const [book = '', counter = ''] = output.stdout.match(/http:\/\/[\d.:]+/g) ?? [];
    return { book, counter };
  };
  return { printed, exited, stop };
}

const json = async (url: string, method = 'GET') =>
  (await fetch(url, { method })).json() as Promise<Record<string, unknown>>;

test('npm start shows a labeled trade, serves both programs, and keeps their data', async () => {
  const data = await dataFolder();
  const first = start(data);
  const { book, counter } = await first.printed(`First sample trade: `);
  expect(await (await fetch(book)).text()).toContain('<title>Sluice order book</title>');
  expect(await json(`${book}/v1/trades?symbol=BTC-EUR`)).toMatchObject({ trades: [] });
  expect(await json(`${counter}/v1/next`, 'POST')).toMatchObject({ value: '1' });

  const second = await start(data).exited;
  expect(second).toMatchObject({ code: 1, stderr: expect.stringMatching(/in use.*so npm start stops/is) });
  expect(await first.stop()).toMatchObject({ code: 0, stderr: '' });
  await expect(fetch(book)).rejects.toThrow();

  // The manual starts each program with the same --data.
  expect(await readdir(data)).toEqual(expect.arrayContaining(['ledger.sqlite', expect.stringMatching(/^journal-/)]));

  const occupant = createServer().listen(0, '127.0.0.1');
  await once(occupant, 'listening');
  onTestFinished(() => void occupant.close());
  const { port } = occupant.address() as AddressInfo;
  const restarted = start(data, '--no-sample-traffic', `--book-port=${port}`);
  const again = await restarted.printed('Press Ctrl-C');
  expect(await json(`${again.counter}/v1/next`, 'POST')).toMatchObject({ value: '2' });
  expect((await json(`${again.book}/v1/trades?symbol=${SAMPLE_SYMBOL.name}`)).trades).not.toEqual([]);
  const { stdout } = await restarted.stop();
  expect(stdout).toContain(`Port ${port} is not available`);
  expect(stdout).not.toContain('Sample traffic');
});

test('npm start starts over after its data directory was deleted', async () => {
  const data = await dataFolder();
  for (let run = 0; run < 2; run++) {
    const started = start(data, '--no-sample-traffic');
    const { counter } = await started.printed('Press Ctrl-C');
    expect(await json(`${counter}/v1/next`, 'POST')).toMatchObject({ value: '1' });
    await started.stop();
    await rm(data, { recursive: true });
  }
});
