import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { programPath } from '../../test-harness/programs.ts';
import { SequenceCounterClient } from './client.ts';

const main = programPath('sequence-counter');
let folder: string;
let counter: ChildProcess;
let addresses: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'sluice-counter-client-'));
  const flags = ['--data', folder, '--port', '0', '--counter', 'tickets', 'refunds'];
  counter = spawn(process.execPath, [main, ...flags], { stdio: ['ignore', 'pipe', 'inherit'] });
  const [greeting] = await once(counter.stdout as NodeJS.ReadableStream, 'data');
  addresses = /http:\/\/127\.0\.0\.1:\d+/.exec(String(greeting))?.[0] ?? '';
});
afterAll(async () => {
  counter.kill();
  await once(counter, 'exit');
  await rm(folder, { recursive: true });
});

test('concurrent calls share requests, and each gets a unique number', async () => {
  const client = new SequenceCounterClient({ addresses });
  const requested = 5_000;
  const numbers = await Promise.all(Array.from({ length: requested }, () => client.next()));
  expect(new Set(numbers).size).toBe(requested);
  const later = await client.take(3);
  expect(later).toHaveLength(3);
  expect(later.every((number) => numbers.every((before) => before < number))).toBe(true);
  expect(await new SequenceCounterClient({ addresses, counter: 'refunds' }).next()).toBe(1n);
  await expect(new SequenceCounterClient({ addresses, counter: 'x' }).next()).rejects.toMatchObject({
    code: 'SLUICE_UNKNOWN_COUNTER',
    status: 404,
  });
});

test('numbersFor fails on a counter that is not Gapless, also with a random key', async () => {
  const client = new SequenceCounterClient({ addresses });
  const before = await client.next();
  for (const key of ['order-4711', crypto.randomUUID()])
    await expect(client.numbersFor(key)).rejects.toMatchObject({ code: 'SLUICE_KEY_UNSUPPORTED', status: 400 });
  expect(await client.next()).toBe(before + 1n);
});

test('a request whose response was lost is retried at the next address with the same idempotency key', async () => {
  const keys: unknown[] = [];
  const unresponsive = createServer((request, response) => {
    keys.push(request.headers['idempotency-key']);
    response.destroy();
  });
  unresponsive.listen(0, '127.0.0.1');
  await once(unresponsive, 'listening');
  const lost = `http://127.0.0.1:${(unresponsive.address() as AddressInfo).port}`;
  const client = new SequenceCounterClient({ addresses: [lost, addresses] });
  expect(await client.take(2)).toHaveLength(2);
  expect(keys).toEqual([expect.any(String)]);
  const impatient = new SequenceCounterClient({ addresses: lost, retryTimeoutMs: 100 });
  await expect(impatient.next()).rejects.toMatchObject({ code: 'SLUICE_UNREACHABLE', status: 0 });
  expect(new Set(keys.slice(1)).size).toBe(1);
  unresponsive.close();
});

test('a truncated or stalled response is retried, and a redirect is followed', async () => {
  let requests = 0;
  const faultyProxy = createServer((_request, response) => {
    requests += 1;
    if (requests === 1) response.write('{', () => response.socket?.end());
    else if (requests === 2) response.write('{');
    else response.writeHead(307, { location: `${addresses}/v1/next` }).end();
  });
  await once(faultyProxy.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(faultyProxy.address() as AddressInfo).port}`;
  expect(await new SequenceCounterClient({ addresses: url, timeoutMs: 1_000 }).take(2)).toHaveLength(2);
  faultyProxy.close().closeAllConnections();
});
