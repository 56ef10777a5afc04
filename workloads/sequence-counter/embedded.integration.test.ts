import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { certificateFolder } from '../../libraries/kit/testing/certificates.ts';
import { freePorts } from '../../test-harness/control-plane/free-ports.ts';
import { programPath } from '../../test-harness/programs.ts';
import { byTier } from '../../test-harness/tier.ts';
import { runLoadWithFaults } from './testing/disturbed-load.ts';
import { runCounterLoad } from './testing/load/run-counter-load.ts';

const main = programPath('sequence-counter');

interface Running {
  readonly process: ChildProcess;
  readonly url: string;
  readonly lines: string[];
}

const processes: ChildProcess[] = [];

function run(...args: string[]): ChildProcess {
  const child = spawn(process.execPath, [main, '--no-state-dir', ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
  processes.push(child);
  return child;
}

/** Starts a counter process and waits until it prints its address. */
async function start(data: string, port = 0, ...more: string[]): Promise<Running> {
  const child = run('--port', String(port), '--data', data, ...more);
  const lines: string[] = [];
  if (child.stdout === null) throw new Error('no stdout');
  for await (const line of createInterface({ input: child.stdout })) {
    lines.push(line);
    if (line.includes(more.includes('--admin-port') ? 'metrics' : 'tokens')) break;
  }
  const url = /curl -X POST (\S+)\/v1\/next/.exec(lines.join('\n'))?.[1];
  if (url === undefined) throw new Error(`no address in ${lines.join('\n')}`);
  return { process: child, url, lines };
}

async function end(child: ChildProcess, signal: NodeJS.Signals): Promise<number | null> {
  const exited = once(child, 'exit');
  child.kill(signal);
  return (await exited)[0] as number | null;
}

async function take(url: string): Promise<bigint> {
  const response = await fetch(`${url}/v1/next`, { method: 'POST' });
  return BigInt(((await response.json()) as { value: string }).value);
}

describe('sluice-counter without a cluster', () => {
  let data: string;

  beforeEach(async () => {
    data = join(await mkdtemp(join(tmpdir(), 'sluice-counter-')), 'data');
  });
  afterEach(async () => {
    for (const child of processes.splice(0)) child.kill('SIGKILL');
    await rm(join(data, '..'), { recursive: true });
  });

  it('issues no duplicates and preserves ordering across kill -9 under load from four clients', async () => {
    // Another process could take an ephemeral port during a restart.
    const [port] = await freePorts(1);
    const first = await start(data, port);
    let running = first;
    const restart = async (): Promise<void> => {
      await end(running.process, 'SIGKILL');
      running = await start(data, port);
    };
    const numbers = byTier({ short: 1_500, long: 5_000 });
    const load = { baseUrl: first.url, numbers, clients: 4 };
    const figures = await runLoadWithFaults(load, [restart, restart, restart]);
    expect(figures.retried).toBeGreaterThan(0);
    expect(figures).toMatchObject({ answers: numbers, duplicates: 0, inverted: false });
  });

  it('leaves no gap after a clean stop', async () => {
    const first = await start(data);
    const last = [await take(first.url), await take(first.url)].at(-1);
    expect(last).toBe(2n);
    expect(await end(first.process, 'SIGTERM')).toBe(0);
    expect(await take((await start(data)).url)).toBe(3n);
  });

  it('prints its address and ledger path at startup, and that tokens are not required', async () => {
    const { lines, url } = await start(data);
    expect(url).toMatch(/^http:\/\/127\.0\.0\.1:\d+$/);
    expect(lines.join('\n')).toContain('not required: any client');
    expect(lines.join('\n')).toContain(`${data}/ledger.sqlite`);
  });

  it.each<[string, string[], number, string]>([
    ['an unknown flag', ['--prot', '1'], 2, "unknown option '--prot' (Did you mean --port?)\n"],
    [
      'no folder',
      [],
      2,
      'Specify exactly one of --data <folder> or --ledger <address> to run standalone, or --config <file> to run as a replica in a cluster.\n',
    ],
    [
      'a key without a certificate',
      ['--data', 'x', '--tls-key', 'x'],
      2,
      '--tls-cert and --tls-key must be specified together',
    ],
    [
      'a missing certificate file',
      ['--data', 'x', '--tls-cert', '/nowhere/tls.crt', '--tls-key', '/nowhere/tls.key'],
      1,
      'SLUICE_CERTIFICATE_UNUSABLE: /nowhere/tls.crt cannot be read (ENOENT).',
    ],
    ['a bad name', ['--data', 'x', '--counter', 'A'], 2, '--counter A must be'],
    ['a folder that is a file', ['--data', main], 2, `${main} is a file, not a directory: choose another path.\n`],
    [
      'a folder below a file',
      ['--data', `${main}/x`],
      2,
      'has a parent that is not a directory: choose another path.\n',
    ],
    ['a read-only file system', ['--data', '/proc/sys'], 2, 'for /proc/sys: choose a path'],
    ['an address that is not local', ['--data', 'x', '--host', '192.0.2.1'], 1, 'Cannot listen on 192.0.2.1'],
  ])('exits with a one-line error for %s', async (_name, args, code, message) => {
    // Other tests may be using the default port.
    const child = run('--port', '0', ...args);
    const chunks: string[] = [];
    child.stderr?.on('data', (chunk: Buffer) => chunks.push(String(chunk)));
    const [exit] = await once(child, 'close');
    expect(exit).toBe(code);
    expect(chunks.join('')).toContain(message);
    expect(chunks.join('').trimEnd().split('\n')).toHaveLength(1);
  });

  it('completes in-flight requests on SIGTERM, and then returns the unused numbers to the ledger', async () => {
    const { process: child, url } = await start(data);
    const given: number[] = [];
    const broken: unknown[] = [];
    let stopping: Promise<number | null> | undefined;
    let warm = 0;
    const client = async (): Promise<void> => {
      for (let answers = 0; ; answers += 1) {
        // Send SIGTERM only when all clients are connected, because the server cannot drain a connection that it has
        // not accepted yet.
        if (answers === 20) warm += 1;
        if (warm === 20) stopping ??= end(child, 'SIGTERM');
        let response: Response;
        try {
          response = await fetch(`${url}/v1/next`, { method: 'POST' });
        } catch (error) {
          // A refused connection means that the listener has closed, so the request was never in flight.
          const { code } = (error as { cause?: { code?: string } }).cause ?? {};
          if (code !== 'ECONNREFUSED') broken.push(error);
          return;
        }
        if (response.status !== 200) broken.push(await response.text());
        else given.push(Number(((await response.json()) as { value: string }).value));
      }
    };
    await Promise.all(Array.from({ length: 20 }, client));
    expect(await stopping).toBe(0);
    expect(broken).toEqual([]);
    expect(given.toSorted((a, b) => a - b)).toEqual(given.map((_number, index) => index + 1));
    expect(await take((await start(data)).url)).toBe(BigInt(given.length + 1));
  });

  it('serves only HTTPS when it has a certificate, and prints an https URL', async () => {
    const pairs = certificateFolder(join(data, '..'));
    const ca = pairs.make('first');
    pairs.show('first');
    const { url } = await start(data, 0, '--tls-cert', pairs.certFile, '--tls-key', pairs.keyFile);
    expect(url).toMatch(/^https:/);
    const figures = await runCounterLoad({ baseUrl: url, ca, numbers: 200, clients: 4 });
    expect(figures).toMatchObject({ answers: 200, retried: 0, duplicates: 0, missing: 0 });
    await expect(take(url.replace('https:', 'http:'))).rejects.toThrow('fetch failed');
  });

  it('writes an IPv6 address in brackets', async () => {
    const { lines } = await start(data, 0, '--host', '::1', '--admin-port', '0');
    expect(lines.join('\n')).toMatch(/metrics +http:\/\/\[::1\]:\d+\/metrics/);
    expect(lines.join('\n')).toMatch(/POST http:\/\/\[::1\]:\d+\/v1\/next/);
  });

  it.each(['--port', '--admin-port'])('creates no data directory when %s is in use', async (flag) => {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as { port: number };
    const free = flag === '--port' ? '--admin-port' : '--port';
    const [exit] = await once(run(flag, String(port), free, '0', '--data', data), 'close');
    server.close();
    expect(exit).toBe(1);
    expect(existsSync(data)).toBe(false);
  });

  it('does not share a ledger between two processes', async () => {
    await start(data);
    const second = run('--port', '0', '--data', data);
    const chunks: string[] = [];
    second.stderr?.on('data', (chunk: Buffer) => chunks.push(String(chunk)));
    const [exit] = await once(second, 'close');
    expect([exit, chunks.join('')]).toEqual([
      1,
      `SLUICE_LEDGER_IN_USE: ${data}/ledger.sqlite is in use by another sluice-counter process. Stop that process, or set --data to a different directory.\n`,
    ]);
  });
});
