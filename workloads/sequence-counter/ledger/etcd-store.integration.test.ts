import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { inspect } from 'node:util';
import { VirtualClock } from '@sluice/runtime/testing';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { startEtcd } from '../../../test-harness/servers/etcd.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { emptyRecord } from '../core/record.ts';
import type { LedgerSnapshot } from '../core/regression-check.ts';
import { recordingLog } from '../testing/recording-log.ts';
import { createEtcdStore, type EtcdStoreOptions } from './etcd-store.ts';
import { type ExternalLedgerStore, LedgerConflict } from './ledger.ts';
import { recordText } from './record-json.ts';

const { signal } = new AbortController();
const recordAt = (start: bigint) => emptyRecord([{ name: 'default', start, step: 1n }], 3_000);
const read = async (store: ExternalLedgerStore) => (await store.read(signal)) as LedgerSnapshot;
const base64 = (value: string): string => Buffer.from(value).toString('base64');
let etcd: BrokerServer;

beforeAll(async () => {
  etcd = await startEtcd(undefined, ['--bcrypt-cost=4']);
});
afterAll(() => etcd.stop());

function open(url: string, options: Partial<EtcdStoreOptions> = {}): ExternalLedgerStore {
  const store = createEtcdStore({
    url: async () => url,
    certificates: async () => ({}),
    name: randomUUID(),
    ...options,
  });
  onTestFinished(() => store.close());
  return store;
}

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function forward(path: string | undefined, body: string, token = ''): Promise<string> {
  const headers = token === '' ? {} : { authorization: token };
  const response = await fetch(`${etcd.url}${path}`, { method: 'POST', body, headers });
  return response.text();
}

async function admin(path: string, body: object, token?: string): Promise<Record<string, string>> {
  const response = JSON.parse(await forward(`/v3/${path}`, JSON.stringify(body), token));
  expect(response, path).toHaveProperty('header');
  return response;
}

describe('an unresponsive first endpoint', () => {
  test('fails none of 8 reads, and is not tried again while another endpoint responds', async () => {
    let requests = 0;
    const hung = await serve(() => {
      requests += 1;
    });
    // With a virtual clock, the client tries the first endpoint at once, and later ones only when the test advances
    // time.
    const clock = new VirtualClock();
    const name = randomUUID();
    await open(etcd.url, { name }).make(recordAt(100n), signal);
    const store = open(`${hung},${etcd.url}`, { name, clock });
    const first = read(store);
    await expect.poll(() => requests).toBe(1);
    await clock.advance(200);
    const snapshots = [await first];
    while (snapshots.length < 8) snapshots.push(await read(store));
    expect(snapshots.map(({ record }) => record)).toEqual(Array(8).fill(recordAt(100n)));
    expect(requests).toBe(1);
  });

  test('does not fail a write, and cannot apply it a second time later', async () => {
    let delayed: Promise<string> | undefined;
    const hung = await serve((request) => {
      delayed = text(request);
    });
    const name = randomUUID();
    const direct = open(etcd.url, { name });
    await direct.make(recordAt(100n), signal);
    const clock = new VirtualClock();
    const write = open(`${hung},${etcd.url}`, { name, clock }).write(recordAt(200n), await read(direct), signal);
    await expect.poll(() => delayed).toBeDefined();
    await clock.advance(200);
    const version = await write;
    expect(await read(direct)).toMatchObject({ version, record: recordAt(200n) });
    await direct.write(recordAt(300n), await read(direct), signal);
    await forward('/v3/kv/txn', (await delayed) ?? expect.unreachable());
    expect((await read(direct)).record).toEqual(recordAt(300n));
  });

  test('that applied a write makes its outcome unknown, and not a conflict', async () => {
    const lossy = await serve(async (request, response) => {
      await forward(request.url, await text(request));
      response.destroy();
    });
    const name = randomUUID();
    const direct = open(etcd.url, { name });
    await direct.make(recordAt(100n), signal);
    const before = await read(direct);
    const clock = new VirtualClock();
    const write = open(`${lossy},${etcd.url}`, { name, clock }).write(recordAt(200n), before, signal);
    await expect(write).rejects.toThrow('outcome of the write is unknown');
    expect((await read(direct)).record).toEqual(recordAt(200n));
    // An endpoint that refuses the connection cannot have applied the write, so the result is a definite conflict.
    const stale = open(`http://127.0.0.1:1,${etcd.url}`, { name, clock }).write(recordAt(200n), before, signal);
    await expect(stale).rejects.toBeInstanceOf(LedgerConflict);
  });
});

test('a write replaces a record that was serialized differently', async () => {
  const name = randomUUID();
  const value = JSON.stringify(JSON.parse(recordText(recordAt(100n))), undefined, 2);
  await admin('kv/put', { key: base64(`/sluice/ledgers/${name}`), value: base64(value) });
  const store = open(etcd.url, { name });
  const version = await store.write(recordAt(200n), await read(store), signal);
  expect(await read(store)).toMatchObject({ version, record: recordAt(200n) });
});

test('credentials go to a proxy that asks for Basic authentication', async () => {
  const proxy = await serve(async (request, response) => {
    if (request.headers.authorization === `Basic ${base64('a:b')}`) {
      response.end(await forward(request.url, await text(request)));
    } else response.writeHead(401, { 'www-authenticate': 'Basic realm="etcd"' }).end();
  });
  expect(await open(proxy.replace('//', '//a:b@')).read(signal)).toBeUndefined();
});

describe('auth enable', () => {
  const password = 's3cret,@:/%';
  const login = (secret = password): string => etcd.url.replace('//', `//counter:${encodeURIComponent(secret)}@`);
  const root = async () => (await admin('auth/authenticate', { name: 'root', password: 'root' })).token;

  test('the store authenticates with the credentials in its URL, and renews its token', async () => {
    const store = open(login());
    await store.make(recordAt(100n), signal);
    const perm = { permType: 'READWRITE', key: base64('/sluice/ledgers/'), range_end: base64('/sluice/ledgers0') };
    for (const [name, secret] of [
      ['root', 'root'],
      ['counter', password],
    ]) {
      await admin('auth/user/add', { name, password: secret });
      await admin('auth/role/add', { name });
      await admin('auth/user/grant', { user: name, role: name });
    }
    await admin('auth/role/grant', { name: 'counter', perm });
    await admin('auth/enable', {});
    await store.write(recordAt(200n), await read(store), signal);

    // Setting the password invalidates the user's tokens, as their expiry does.
    const before = await read(store);
    await admin('auth/user/changepw', { name: 'counter', password }, await root());
    await store.write(recordAt(300n), before, signal);
    expect((await read(store)).record).toEqual(recordAt(300n));
  });

  test.for([
    ['no credentials', (): string => etcd.url, 'Add a user name and password to the URL'],
    ['a wrong password', (): string => login('s3cret'), 'Check the user name and password'],
    ['an unencoded password', (): string => etcd.url.replace('//', '//counter:s3cret/x@'), 'percent-encode'],
    ['an unreachable member', (): string => 'http://counter:s3cret@127.0.0.1:1', 'ECONNREFUSED'],
  ] as const)('the error for %s has the remedy or cause, and no password', async ([, url, message]) => {
    const error = inspect(
      await open(url())
        .read(signal)
        .catch((rejection: unknown) => rejection),
      { depth: null },
    );
    expect(error).toContain(message);
    expect(error).not.toContain('s3cret');
  });

  test('an etcd without compaction causes a warning, also for a user who may only access the ledger', async () => {
    const [log, lines] = recordingLog();
    const clock = new VirtualClock();
    const checks: boolean[] = [];
    const store = open(login(), { log, clock, maxRevisions: 20, onCompactionCheck: (result) => checks.push(result) });
    const checkAgain = async (): Promise<LedgerSnapshot> => {
      const count = checks.length;
      await clock.advance(600_000);
      const snapshot = await read(store);
      await expect.poll(() => checks).toHaveLength(count + 1);
      return snapshot;
    };
    await store.make(recordAt(100n), signal);
    await checkAgain();
    for (let renewal = 0; renewal < 21; renewal++) await store.write(recordAt(100n), await read(store), signal);
    const { version } = await checkAgain();
    await admin('kv/compaction', { revision: version }, await root());
    await checkAgain();
    expect(checks).toEqual([false, true, false]);
    expect(lines).toEqual([expect.stringContaining('--auto-compaction-retention')]);
  });
});
