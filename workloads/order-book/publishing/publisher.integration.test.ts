import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts } from '../../../test-harness/control-plane/free-ports.ts';
import { startNats } from '../../../test-harness/servers/nats.ts';
import { startRedis } from '../../../test-harness/servers/redis.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { positionName } from './position.ts';
import { checkDense, purge, readStream, withJetStream } from './testing/consumer.ts';
import { messageOf } from './testing/made-up-trades.ts';
import { BookRig, waitFor } from './testing/rig.ts';

let nats: BrokerServer;
let streams = 0;
const newSubject = (): string => `trades.s${++streams}`;

beforeAll(async () => {
  const [server] = await startNats();
  if (server === undefined) throw new Error('no server was started');
  nats = server;
});
afterAll(async () => {
  await nats?.stop();
});

describe('TLS and passwords', () => {
  const folder = mkdtempSync(join(tmpdir(), 'sluice-tls-'));
  const [certificate, key] = [join(folder, 'tls.crt'), join(folder, 'tls.key')];
  beforeAll(() => {
    execFileSync('openssl', [
      ...['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '2'],
      ...['-subj', '/CN=localhost', '-addext', 'subjectAltName=DNS:localhost', '-keyout', key, '-out', certificate],
    ]);
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  /** Checks that publishing succeeds with the correct password and CA certificate, and fails without either one. */
  async function check(url: string): Promise<void> {
    const subject = newSubject();
    const ca = readFileSync(certificate, 'utf8');
    for (const wrong of [{ ca, credentials: 'book:wrong' }, { credentials: 'book:secret' }]) {
      const book = new BookRig({ url, subject, trades: 3, ...wrong });
      await book.start();
      await waitFor('a rejection', () => book.codes.length > 0);
      expect(book.codes).toEqual(['SLUICE_BROKER_UNAVAILABLE']);
      await book.remove();
    }
    const book = new BookRig({ url, subject, trades: 3, ca, credentials: 'book:secret\n' });
    await book.start();
    await book.published();
    expect(book.codes).toEqual(['ok']);
    await book.remove();
  }

  it('NATS', async () => {
    const [server] = await startNats(1, [
      'authorization { user: book, password: secret }',
      `tls { cert_file: "${certificate}", key_file: "${key}" }`,
    ]);
    await check(`tls://localhost:${server?.port}`);
    await server?.stop();
  });

  it('Redis', async () => {
    const [port = 0] = await freePorts(1);
    const server = await startRedis([
      ...['--user', 'book', 'on', '>secret', '~*', '+@all'],
      ...[
        '--tls-port',
        String(port),
        '--tls-cert-file',
        certificate,
        '--tls-key-file',
        key,
        '--tls-auth-clients',
        'no',
      ],
    ]);
    await check(`rediss://localhost:${port}`);
    await server.stop();
  });
});

it('an emptied stream without a position stops publishing, and is not published again', async () => {
  const subject = newSubject();
  const first = await new BookRig({ url: nats.url, subject, trades: 1 }).start();
  await first.published();
  await first.remove();
  await withJetStream(nats.url, positionName(subject), ({ streams }, name) => streams.delete(name));
  await purge(nats.url, subject);
  const book = await new BookRig({ url: nats.url, subject, trades: 2 }).start();
  await expect.poll(() => book.codes).toEqual(['SLUICE_PUBLISH_GAP']);
  expect(await readStream(nats.url, subject)).toEqual([]);
  await withJetStream(nats.url, subject, ({ streams }, name) => streams.delete(name));
  await book.published();
  checkDense(await readStream(nats.url, subject), 1, 2);
  await book.remove();
});

it('no trade is lost or duplicated when the stream leader of three NATS servers is killed', async () => {
  const servers = await startNats(3);
  const url = servers.map((server) => server.url).join(',');
  const subject = newSubject();
  const book = new BookRig({ url, subject, replicas: 3 });
  try {
    await book.start();
    await book.trade(200);
    await book.published();
    const leader = await withJetStream(url, subject, async (manager, name) => {
      return (await manager.streams.info(name)).cluster?.leader;
    });
    await book.trade(200);
    await servers[Number(leader?.slice(1))]?.kill();
    await book.trade(200);
    await book.published();
    const trades = await readStream(url, subject);
    checkDense(trades, 1, 600);
    expect(trades).toEqual(trades.map((_, index) => messageOf(index + 1)));
  } finally {
    await book.remove();
    for (const server of servers) await server.stop();
  }
});
