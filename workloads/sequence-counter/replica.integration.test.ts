import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { paddedValue, variables } from '@sluice/contract';
import { Lease } from '@sluice/runtime/kube';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, inject, it, vi } from 'vitest';
import { freePorts } from '../../test-harness/control-plane/free-ports.ts';
import { byTier } from '../../test-harness/tier.ts';
import { runCounterLoad } from './testing/load/run-counter-load.ts';
import { createReplicaSet, loadWhile, type ReplicaSet, type StartOptions } from './testing/replicas.ts';

const kubeconfig = inject('kubeconfig');
const numbers = byTier({ short: 2_000, long: 6_000 });
const pausedNumbers = byTier({ short: 2_000, long: 8_000 });
/** For tests in which the lease must not expire. An expiry discards the reserved numbers and starts a new epoch. */
const longLease = { leaseDurationSeconds: 30 };

describe('replicas on a Lease ledger', () => {
  let replicas: ReplicaSet;

  beforeAll(async () => {
    replicas = await createReplicaSet(kubeconfig);
  });
  beforeEach(() => replicas.createLedger());
  afterEach(() => replicas.reset());
  afterAll(() => replicas.close());

  /** Starts three replicas and waits until one of them holds the ledger. */
  async function startHolding(options: Partial<StartOptions> = {}): Promise<string[]> {
    const starting = [0, 1, 2].map((ordinal) => replicas.start(ordinal, { ordering: 'Strict', ...options }));
    const urls = (await Promise.all(starting)).map(({ url }) => url);
    await runCounterLoad({ baseUrl: urls, numbers: 30, clients: 3 });
    return urls;
  }

  it('Strict: keep uniqueness and order when the busy holder is killed', async () => {
    const urls = await startHolding();
    const first = await replicas.holder();
    const figures = await loadWhile(urls, numbers, async () => void first.process.kill('SIGKILL'));
    expect(figures).toMatchObject({ answers: numbers, duplicates: 0, inverted: false });
    expect((await replicas.holder()).pod).not.toBe(first.pod);
  });

  it('Strict: keep uniqueness and order when the busy holder is paused past its lease and wakes up', async () => {
    const urls = await startHolding();
    const first = await replicas.holder();
    const figures = await loadWhile(urls, pausedNumbers, async () => {
      first.process.kill('SIGSTOP');
      const another = async () => expect((await replicas.holder()).pod).not.toBe(first.pod);
      await vi.waitFor(another, { timeout: 20_000, interval: 100 });
      first.process.kill('SIGCONT');
    });
    expect(figures).toMatchObject({ answers: pausedNumbers, duplicates: 0, inverted: false });
  });

  it('Strict: a graceful handover fails no request to the other replicas and leaves no gap', async () => {
    const urls = await startHolding(longLease);
    const first = await replicas.holder();
    const others = urls.filter((url) => url !== first.url);
    const figures = await loadWhile(others, numbers, async () => {
      const exited = once(first.process, 'exit');
      first.process.kill('SIGTERM');
      expect(await exited).toEqual([0, null]);
    });
    expect(figures).toMatchObject({ answers: numbers, retried: 0, duplicates: 0, missing: 0, inverted: false });
    expect((await replicas.holder()).pod).not.toBe(first.pod);
  });

  it('Strict: a new replica is ready only after it has connected to the holder', async () => {
    const holder = await replicas.start(0, { ordering: 'Strict', ...longLease });
    await runCounterLoad({ baseUrl: holder.url, numbers: 5, clients: 1 });
    holder.process.kill('SIGSTOP');
    const [port] = await freePorts(1);
    await replicas.start(1, { ordering: 'Strict', ...longLease, env: { [variables.metricsPort]: String(port) } });
    const readiness = async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).text();
    await expect.poll(readiness).toMatch(/^not ok\n.*has not connected to the holder yet\nkey: ok/s);
    holder.process.kill('SIGCONT');
    await expect.poll(readiness).toMatch(/^ok/);
  });

  it('Strict: a restarted container does not wait for the lease of its predecessor, and has a new epoch', async () => {
    const podUid = randomUUID();
    const first = await replicas.start(0, { ordering: 'Strict', podUid, ...longLease });
    await runCounterLoad({ baseUrl: first.url, numbers: 5, clients: 1 });
    const before = await peek(first.url);
    const exited = once(first.process, 'exit');
    first.process.kill('SIGKILL');
    await exited;
    const again = await replicas.start(0, { ordering: 'Strict', podUid, ...longLease });
    const figures = await runCounterLoad({ baseUrl: again.url, numbers: 5, clients: 1 });
    expect(figures.duplicates).toBe(0);
    expect(BigInt((await peek(again.url)).epoch)).toBe(BigInt(before.epoch) + 1n);
  });

  it('Unique: three replicas issue no duplicates when one is killed', async () => {
    const [first, ...others] = await replicas.startThree('Unique');
    const urls = [first, ...others].flatMap((replica) => replica?.url ?? []);
    const figures = await loadWhile(urls, numbers, async () => void first?.process.kill('SIGKILL'));
    expect(figures).toMatchObject({ answers: numbers, duplicates: 0 });
  });

  it.each(['Strict', 'Unique'] as const)(
    '%s: a new replica detects a rolled-back high-water mark from the Lease of an earlier replica',
    async (ordering) => {
      const first = await replicas.start(0, { ordering });
      await runCounterLoad({ baseUrl: first.url, numbers: 900, clients: 3 });
      first.process.kill('SIGKILL');
      await once(first.process, 'exit');
      const { cluster, ledgerKey } = replicas;
      const ledger = await cluster.client.get(Lease, ledgerKey);
      if (ledger === undefined) throw new Error('no ledger');
      const annotations = { ...ledger.metadata.annotations, 'high.sluice.dev/default': paddedValue(1n) };
      await cluster.client.replace(Lease, { ...ledger, metadata: { ...ledger.metadata, annotations } });
      // Start a pod with another ordinal. It has never seen the ledger, and this test has no resource status.
      const { url } = await replicas.start(2, { ordering });
      const rejected = async (): Promise<void> => {
        const response = await fetch(`${url}/v1/next`, { method: 'POST' });
        const body = await response.json();
        expect(response.status, JSON.stringify(body)).toBe(503);
        expect(body).toMatchObject({
          code: 'SLUICE_LEDGER_REGRESSED',
          detail: expect.stringContaining('but a replica has already reserved the numbers below'),
        });
      };
      await vi.waitFor(rejected, { timeout: 15_000, interval: 100 });
    },
  );

  it('issue no numbers after the ledger is recreated, and report the reason', async () => {
    const { url } = await replicas.start(0, { ordering: 'Strict' });
    await runCounterLoad({ baseUrl: url, numbers: 5, clients: 1 });
    const { cluster, ledgerKey } = replicas;
    const { uid = '', annotations = {} } = (await cluster.client.get(Lease, ledgerKey))?.metadata ?? {};
    await cluster.client.delete(Lease, ledgerKey, { preconditions: { uid } });
    await replicas.createLedger(annotations);
    const rejected = async (): Promise<void> => {
      const response = await fetch(`${url}/v1/next`, { method: 'POST' });
      expect(response.status).toBe(503);
      expect(response.headers.get('retry-after')).toBe('10');
      expect(await response.json()).toMatchObject({
        code: 'SLUICE_LEDGER_REGRESSED',
        detail: expect.stringContaining('the ledger was replaced'),
      });
    };
    await vi.waitFor(rejected, { timeout: 10_000, interval: 100 });
  });
});

async function peek(url: string): Promise<{ epoch: string; holder: string }> {
  return (await fetch(`${url}/v1/peek`)).json() as Promise<{ epoch: string; holder: string }>;
}
