import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Lease } from '@sluice/runtime/kube';
import { seededRandom } from '@sluice/runtime/testing';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, inject, it, vi } from 'vitest';
import type { FaultProxy } from '../../operator/runtime/testing/fault-proxy.ts';
import { LONG_TAG } from '../../test-harness/tier.ts';
import type { Ordering } from './core/allocator.ts';
import { recordOf } from './ledger/lease-record.ts';
import { startApiServerProxy } from './testing/api-server-proxy.ts';
import { runCounterLoad } from './testing/load/run-counter-load.ts';
import { createReplicaSet, loadWhile, type Replica, type ReplicaSet } from './testing/replicas.ts';

const direct = inject('kubeconfig');
const SEED = 7;

/** Each replica reaches the API server through its own proxy, which can cut, freeze or refuse connections. */
describe('replicas with a faulty connection to the API server', () => {
  let replicas: ReplicaSet;
  let folder: string;
  const proxies: FaultProxy[] = [];

  beforeAll(async () => {
    replicas = await createReplicaSet(direct);
    folder = await mkdtemp(join(tmpdir(), 'sluice-proxied-'));
  });
  beforeEach(() => replicas.createLedger());
  afterEach(async () => {
    await replicas.reset();
    for (const proxy of proxies.splice(0)) await proxy.stop();
  });
  afterAll(async () => {
    await replicas.close();
    await rm(folder, { recursive: true });
  });

  async function startProxied(ordinal: number, ordering: Ordering): Promise<Replica> {
    const kubeconfig = join(folder, `${ordinal}.yaml`);
    proxies.push(await startApiServerProxy(direct, kubeconfig));
    return replicas.start(ordinal, { ordering, kubeconfig });
  }

  it('Strict: any mix of closed, frozen and refused connections causes no duplicates or inversions', {
    tags: LONG_TAG,
  }, async () => {
    const started = await Promise.all([0, 1, 2].map((ordinal) => startProxied(ordinal, 'Strict')));
    const urls = started.map(({ url }) => url);
    await runCounterLoad({ baseUrl: urls, numbers: 30, clients: 3 });
    const random = seededRandom(SEED);
    const harm = async (): Promise<void> => {
      for (let round = 0; round < 12; round += 1) {
        const proxy = proxies[Math.floor(random() * proxies.length)];
        const kind = random();
        if (kind < 0.4) proxy?.cut();
        else if (kind < 0.7) proxy?.freeze();
        else {
          proxy?.reject(true);
          proxy?.cut();
        }
        await new Promise((resolve) => setTimeout(resolve, 300 + random() * 1_500));
        proxy?.reject(false);
      }
    };
    const figures = await loadWhile(urls, 6_000, harm);
    expect(figures).toMatchObject({ answers: 6_000, duplicates: 0, inverted: false });
  });

  function cutOffAll(): void {
    for (const proxy of proxies) {
      proxy.reject(true);
      proxy.cut();
    }
  }

  it.each([[[0]], [[0, 1, 2]]])(
    'Strict: replicas %j serve in order for longer than the lease without the API server',
    async (ordinals) => {
      const baseUrl = (await Promise.all(ordinals.map((ordinal) => startProxied(ordinal, 'Strict')))).map(
        ({ url }) => url,
      );
      const roster = async () => {
        const lease = await replicas.cluster.client.get(Lease, replicas.ledgerKey);
        return lease && recordOf(lease).roster;
      };
      await runCounterLoad({ baseUrl, numbers: 100, clients: 3 });
      await expect.poll(roster).toMatchObject({ members: { length: ordinals.length }, isResponsive: true });
      cutOffAll();
      // The pauses add up to one and a half lease durations.
      const figures = await runCounterLoad({ baseUrl, numbers: 31, clients: 1, pauseMs: 100 });
      expect(figures).toMatchObject({ answers: 31, retried: 0, duplicates: 0, missing: 0, inverted: false });
    },
  );

  it('Strict: respond with 503 and Retry-After when the reserved numbers run out without the API server, and recover afterward', async () => {
    const { url } = await startProxied(0, 'Strict');
    await runCounterLoad({ baseUrl: url, numbers: 10, clients: 1 });
    cutOffAll();
    const rejected = async (): Promise<void> => {
      const response = await fetch(`${url}/v1/next`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ count: 1_000 }),
      });
      expect([response.status, response.headers.get('retry-after')]).toEqual([503, '1']);
      expect(await response.json()).toMatchObject({ code: 'SLUICE_NO_NUMBERS' });
    };
    await vi.waitFor(rejected, { timeout: 30_000 });
    for (const proxy of proxies) proxy.reject(false);
    expect(await runCounterLoad({ baseUrl: url, numbers: 10, clients: 1 })).toMatchObject({
      answers: 10,
      duplicates: 0,
    });
  });

  it('Unique: issue reserved numbers during an API server outage', async () => {
    const { url } = await startProxied(0, 'Unique');
    // The size of a reservation follows the request rate, so take numbers until enough of them are reserved.
    let taken = 0;
    // The latest block may not be claimed yet. The one before it is, because a replica reserves one at a time.
    const highWaters = new Set([0]);
    const reserved = async (): Promise<number> => {
      taken += (await runCounterLoad({ baseUrl: url, numbers: 20, clients: 1 })).answers;
      const { highWater } = (await (await fetch(`${url}/v1/peek`)).json()) as { highWater: string };
      highWaters.add(Number(highWater));
      return ([...highWaters].at(-2) ?? 0) - taken;
    };
    await expect.poll(reserved).toBeGreaterThan(100);
    cutOffAll();
    const figures = await runCounterLoad({ baseUrl: url, numbers: 100, clients: 2 });
    expect(figures).toMatchObject({ answers: 100, retried: 0, duplicates: 0 });
  });
});
