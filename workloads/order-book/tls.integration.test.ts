import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { get } from 'node:https';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { type CertificateFolder, certificateFolder } from '../../libraries/kit/testing/certificates.ts';
import { runOrderLoad } from '../../test-harness/order-book-verification/load/run-order-load.ts';
import { connectOrders } from './api/binary/client.ts';
import { type BookService, startBook } from './service/book-service.ts';

describe('an order book with a TLS certificate', () => {
  let folder: string;
  let pairs: CertificateFolder;
  let ca: string;
  let service: BookService;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'sluice-book-tls-'));
    pairs = certificateFolder(folder);
    ca = pairs.make('first');
    pairs.show('first');
    service = await startBook({
      version: 'test',
      clock: systemClock,
      log: createLogger('test', 'silent'),
      config: {
        symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
        limits: { maxOrdersPerAccount: 10_000, ordersPerSecondPerAccount: 100_000 },
      },
      store: { directory: join(folder, 'data') },
      host: '127.0.0.1',
      port: 0,
      adminPort: 0,
      binary: { port: 0 },
      maxPending: 1_000,
      maxOpenOrders: 10_000,
      auth: undefined,
      tls: pairs,
    });
  });
  afterAll(async () => {
    for (const { run } of service.stopSteps) await run();
    rmSync(folder, { recursive: true });
  });

  it('accepts orders only over HTTPS', async () => {
    const figures = await runOrderLoad({ url: service.address, ca, commands: 200, connections: 4 });
    expect(figures).toMatchObject({ failed: 0, retried: 0 });
    expect(figures.acknowledged).toBeGreaterThan(100);
    await expect(fetch(service.address.replace('https:', 'http:'))).rejects.toThrow('fetch failed');
  });

  it('streams its market data over wss', async () => {
    const socket = new WebSocket(`${service.address.replace('https:', 'wss:')}/feed`, { ca });
    await new Promise((resolve, reject) => socket.once('open', resolve).once('error', reject));
    socket.send(JSON.stringify({ type: 'subscribe', product_ids: ['BTC-EUR'], channels: ['heartbeat'] }));
    const message = await new Promise<string>((resolve) => socket.once('message', (data) => resolve(String(data))));
    expect(JSON.parse(message)).toMatchObject({ type: expect.any(String) });
    socket.close();
  });

  it('uses TLS on the binary port, responds to in-flight commands before closing, and rejects plaintext', async () => {
    const port = service.binaryPort ?? 0;
    const client = await connectOrders({ port, credentials: { kind: 'account', text: 'alice' }, tls: { ca } });
    const order = { kind: 'place', symbol: 0, side: 0, price: 10_000, quantity: 10 } as const;
    const results = Array.from({ length: 50 }, () => client.send(order));
    client.finish();
    expect(await Promise.all(results)).toHaveLength(50);
    expect((await client.ended).code).toBeUndefined();
    await expect(connectOrders({ port, credentials: { kind: 'account', text: 'alice' } })).rejects.toThrow();
    const silent = connect(port, '127.0.0.1');
    silent.on('error', () => undefined);
    silent.write('GET / HTTP/1.1\r\n\r\n');
    await new Promise((resolve) => silent.once('close', resolve));
  });

  it('accepts clients on every listener while 300 sockets stall in the TLS handshake', async () => {
    for (const port of [service.binaryPort ?? 0, Number(new URL(service.address).port)]) {
      const silent = Array.from({ length: 300 }, () => connect(port, '127.0.0.1').on('error', () => undefined));
      await Promise.all(silent.map((socket) => new Promise((resolve) => socket.once('connect', resolve))));
      const url = service.address;
      if (port === service.binaryPort) {
        const names = Array.from({ length: 20 }, (_, index) => `client-${index}`);
        const enter = (text: string) => connectOrders({ port, credentials: { kind: 'account', text }, tls: { ca } });
        const clients = await Promise.all(names.map(enter));
        for (const client of clients) client.destroy();
      } else {
        expect(await runOrderLoad({ url, ca, commands: 20, connections: 4 })).toMatchObject({ failed: 0, retried: 0 });
      }
      for (const socket of silent) socket.destroy();
    }
  });

  it('serves health probes without TLS', async () => {
    expect((await fetch(`http://127.0.0.1:${service.adminPort}/readyz`)).status).toBe(200);
  });

  it('can be watched with --ca', async () => {
    const program = join(import.meta.dirname, 'bin/sluice-orderbook.js');
    const args = [program, 'watch', '--once', '--symbol', 'BTC-EUR', '--url', service.address];
    const run = promisify(execFile);
    await expect(run(process.execPath, args)).rejects.toMatchObject({ stderr: expect.stringContaining('SLUICE_') });
    const { stdout } = await run(process.execPath, [...args, '--ca', pairs.certFile]);
    expect(stdout).toContain('BTC-EUR');
  });

  it('serves a renewed certificate on all listeners without a restart', async () => {
    const next = pairs.make('second');
    pairs.show('second');
    const responses = (): Promise<number | undefined> =>
      new Promise((resolve) => {
        const request = get(`${service.address}/v1/status`, { ca: next, agent: false }, (response) => {
          response.resume();
          resolve(response.statusCode);
        });
        request.on('error', () => resolve(undefined));
      });
    await expect.poll(responses, { timeout: 30_000, interval: 200 }).toBe(200);
    const credentials = { kind: 'account', text: 'bob' } as const;
    const client = await connectOrders({ port: service.binaryPort ?? 0, credentials, tls: { ca: next } });
    expect(client.welcome.symbols).toHaveLength(1);
    client.destroy();
  });
});
