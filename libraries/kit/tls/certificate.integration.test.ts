import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { connect as connectPlain, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import type { Clock } from '@sluice/runtime/clock';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { trackFaults } from '../fault-tracker.ts';
import { createHealth } from '../health.ts';
import { createService } from '../http/service.ts';
import { type CertificateFolder, certificateFolder } from '../testing/certificates.ts';
import { openServerCertificate, type ServerCertificate, withScheme } from './certificate.ts';

const log = createLogger('test', 'silent');

/** A clock whose timers fire only when the test calls `step`. */
class SteppedClock implements Clock {
  private readonly timers = new Set<() => void>();
  laterMs = 0;
  now = (): number => Date.now() + this.laterMs;
  monotonic = (): number => 0;
  setTimer = (_ms: number, fire: () => void): (() => void) => {
    this.timers.add(fire);
    return () => this.timers.delete(fire);
  };
  /** Fires all pending timers and resolves when as many have been scheduled again. */
  async step(): Promise<void> {
    const due = [...this.timers];
    this.timers.clear();
    for (const fire of due) fire();
    await expect.poll(() => this.timers.size, { interval: 1 }).toBe(due.length);
  }
}

describe('the server certificate', () => {
  let folder: string;
  let pairs: CertificateFolder;
  let first: string;
  let clock: SteppedClock;
  let certificate: ServerCertificate | undefined;
  let registry: ReturnType<typeof createRegistry>;
  const closing: (() => unknown)[] = [];

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'sluice-tls-'));
    pairs = certificateFolder(folder);
    first = pairs.make('first');
    pairs.show('first');
    clock = new SteppedClock();
    registry = createRegistry();
  });
  afterEach(async () => {
    for (const close of closing.splice(0).reverse()) await close();
    rmSync(folder, { recursive: true });
  });

  /** Starts a hello-world HTTPS service and resolves to its port. */
  let persistentFaults: () => Promise<string[]>;

  async function serve(): Promise<number> {
    const log = createLogger('test', 'silent');
    const faultClock = new VirtualClock();
    const faults = trackFaults(log, faultClock);
    persistentFaults = () => faultClock.advance(15_000).then(faults);
    certificate = await openServerCertificate({ ...pairs, clock, log });
    const app = createService({ name: 'test', version: '1', log, registry, health: createHealth(), certificate });
    app.get('/', () => ({ hello: 'world' }));
    closing.push(
      () => certificate?.close(),
      () => app.close(),
    );
    const address = withScheme(await app.listen({ host: '127.0.0.1', port: 0 }), certificate);
    expect(address).toMatch(/^https:/);
    return Number(new URL(address).port);
  }

  function ask(port: number, ca: string): Promise<string> {
    return new Promise((resolve, reject) => {
      const request = get({ host: '127.0.0.1', port, ca, agent: false }, (response) => {
        response.setEncoding('utf8').once('data', resolve);
      });
      request.on('error', (error: NodeJS.ErrnoException) => reject(new Error(error.code)));
    });
  }

  /** Returns the common name of the certificate that the server presents. */
  function shown(port: number): Promise<string> {
    return new Promise((resolve, reject) => {
      const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false }, () => {
        resolve(String(socket.getPeerCertificate().subject.CN));
        socket.end();
      });
      socket.on('error', reject);
    });
  }

  async function metric(text: string): Promise<string | undefined> {
    return (await registry.metrics()).split('\n').find((line) => line.startsWith(text));
  }

  it('requires TLS 1.2 or newer and rejects plain HTTP', async () => {
    const port = await serve();
    expect(await ask(port, first)).toBe('{"hello":"world"}');
    await expect(ask(port, pairs.make('other'))).rejects.toThrow('DEPTH_ZERO_SELF_SIGNED_CERT');
    await expect(fetch(`http://127.0.0.1:${port}/`)).rejects.toThrow('fetch failed');
    const old = new Promise((resolve, reject) => {
      const limits = { minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' } as const;
      const socket = connect({ host: '127.0.0.1', port, ca: first, ...limits }, () => resolve(socket.getProtocol()));
      socket.on('error', (error: NodeJS.ErrnoException) => reject(new Error(error.code)));
    });
    await expect(old).rejects.toThrow('ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION');
  });

  it('is reloaded from its files without a restart, and open connections are kept', async () => {
    const port = await serve();
    const open = connect({ host: '127.0.0.1', port, ca: first });
    await new Promise((resolve) => open.once('secureConnect', resolve));
    const second = pairs.make('second');
    pairs.show('second');
    await clock.step();
    await clock.step();
    expect(await shown(port)).toBe('second');
    expect(await ask(port, second)).toBe('{"hello":"world"}');
    expect(await metric('tls_certificate_reloads_total{result="used"}')).toMatch(/ 1$/);
    const answer = new Promise((resolve) => open.once('data', (data) => resolve(String(data).slice(0, 15))));
    open.write('GET / HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n');
    expect(await answer).toBe('HTTP/1.1 200 OK');
    open.destroy();
  });

  it.each<[string, (pairs: CertificateFolder) => void]>([
    ['no certificate', ({ path }) => writeFileSync(path('next', 'tls.crt'), 'nonsense')],
    ['another key', (of) => copyFileSync(of.path('first', 'tls.key'), of.path('next', 'tls.key'))],
    ['no key', ({ path }) => rmSync(path('next', 'tls.key'))],
  ])('stays in use while the new pair has %s, and the failure is reported', async (_name, spoil) => {
    const port = await serve();
    pairs.make('next');
    spoil(pairs);
    pairs.show('next');
    for (let looks = 0; looks < 5; looks += 1) await clock.step();
    expect(await shown(port)).toBe('first');
    expect(await metric('tls_certificate_reloads_total{result="unusable"}')).toMatch(/ 1$/);
    expect(await persistentFaults()).toEqual([expect.stringMatching(/^SLUICE_CERTIFICATE_UNUSABLE: failed to reload/)]);
    pairs.make('mended');
    pairs.show('mended');
    await clock.step();
    await clock.step();
    expect(await shown(port)).toBe('mended');
    expect(await persistentFaults()).toEqual([]);
    expect(Number((await metric('tls_certificate_expiry'))?.split(' ')[1])).toBeGreaterThan(Date.now() / 1000);
  });

  it('is not replaced by an expired certificate while it is valid', async () => {
    pairs.make('long', 30);
    pairs.show('long');
    const port = await serve();
    clock.laterMs = 3 * 24 * 3_600_000;
    pairs.show('first');
    for (let looks = 0; looks < 3; looks += 1) await clock.step();
    expect(await shown(port)).toBe('long');
    expect(await metric('tls_certificate_reloads_total{result="unusable"}')).toMatch(/ 1$/);
  });

  it('is reported as a fault after it expires, until it is renewed', async () => {
    await serve();
    clock.laterMs = 3 * 24 * 3_600_000;
    await clock.step();
    expect(await persistentFaults()).toEqual([expect.stringContaining('The certificate in use expired at')]);
    pairs.make('long', 30);
    pairs.show('long');
    for (let looks = 0; looks < 3; looks += 1) await clock.step();
    expect(await persistentFaults()).toEqual([]);
  });

  it('must be usable at startup', async () => {
    const open = () => openServerCertificate({ ...pairs, clock, log });
    copyFileSync(pairs.path('first', 'tls.key'), join(folder, 'kept'));
    pairs.make('second');
    copyFileSync(pairs.path('second', 'tls.key'), pairs.path('first', 'tls.key'));
    await expect(open()).rejects.toMatchObject({
      code: 'SLUICE_CERTIFICATE_UNUSABLE',
      message: expect.stringContaining('does not match the certificate'),
    });
    rmSync(pairs.path('first', 'tls.key'));
    await expect(open()).rejects.toThrow(`${pairs.keyFile} cannot be read (ENOENT).`);
  });

  it('closes a connection that does not use TLS, including on a manually wrapped socket', async () => {
    certificate = await openServerCertificate({ ...pairs, clock, log });
    closing.push(() => certificate?.close());
    const errors: unknown[] = [];
    const server = createServer((socket) => {
      const secure = certificate?.accept(socket);
      secure?.on('error', ({ code }: NodeJS.ErrnoException) => errors.push(code));
      secure?.on('data', (data) => secure.end(data));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    closing.push(() => server.close());
    const { port } = server.address() as { port: number };
    const plain = connectPlain(port, '127.0.0.1');
    plain.end('GET / HTTP/1.1\r\n\r\n');
    plain.on('error', () => undefined);
    await new Promise((resolve) => plain.once('close', resolve));
    await expect.poll(() => errors).toEqual(['ERR_SSL_HTTP_REQUEST']);
    const secure = connect({ host: '127.0.0.1', port, ca: first });
    secure.write('echo');
    expect(String(await new Promise((resolve) => secure.once('data', resolve)))).toBe('echo');
  });
});
