import { join } from 'node:path';
import { Lease } from '@sluice/runtime/kube';
import { expect, inject, onTestFinished, test } from 'vitest';
import { PREVIOUS_RELEASE, withCommit } from '../../test-harness/stored-formats/source-tree.ts';
import { LONG_TAG } from '../../test-harness/tier.ts';
import { startStore } from './testing/faults/store.ts';
import { runCounterLoad } from './testing/load/run-counter-load.ts';
import { createReplicaSet, loadWhile } from './testing/replicas.ts';

// The short tier also runs in shallow clones, which have no history.
test.for([
  { ordering: 'Gapless', type: 'Postgres' },
  { ordering: 'Strict', type: 'Redis' },
  { ordering: 'Unique', type: 'Etcd' },
] as const)(
  '$ordering on $type: replicas of two releases run together, and the ledger is then found by its name',
  { tags: LONG_TAG, timeout: 300_000 },
  ({ ordering, type }) =>
    withCommit({ commit: PREVIOUS_RELEASE }, async (tree) => {
      const replicas = await createReplicaSet(inject('kubeconfig'));
      const store = await startStore(type);
      onTestFinished(async () => {
        await replicas.reset();
        await replicas.close();
        await store.stop();
      });
      const current = { ordering, store: store.settings };
      const released = { ...current, program: join(tree.root, 'workloads/sequence-counter/main.ts') };
      const take = async (url: string, key: string): Promise<number> => {
        const response = await fetch(`${url}/v1/next`, {
          method: 'POST',
          headers: { 'idempotency-key': key, prefer: 'handling=lenient' },
        });
        return Number(((await response.json()) as { value?: string }).value);
      };
      await replicas.createLedger();
      const old = await Promise.all([0, 1].map((ordinal) => replicas.start(ordinal, released)));
      await replicas.send(store.settings.place);
      const oldUrl = replicas.running(0).url;
      const first = await take(oldUrl, 'before-the-upgrade');

      const upgraded = await replicas.start(2, current);
      const baseUrl = [...old, upgraded].map(({ url }) => url);
      const figures = await runCounterLoad({ baseUrl, numbers: 3_000, clients: 6, keyed: true });
      expect(figures).toMatchObject({ answers: 3_000, duplicates: 0, retried: 0 });
      if (ordering !== 'Unique') expect(figures).toMatchObject({ missing: 0, inverted: false });
      const last = await take(upgraded.url, 'last');
      if (ordering === 'Gapless') {
        expect([await take(upgraded.url, 'before-the-upgrade'), await take(oldUrl, 'last')]).toEqual([first, last]);
      }

      // The namespace is deleted and applied again, which gives the counter a new Lease and a new key.
      await replicas.reset();
      await replicas.createLedger();
      const recreated = await replicas.start(0, {
        ordering,
        store: { ...store.settings, ledger: crypto.randomUUID() },
      });
      // It first waits to see that the earlier replicas have stopped.
      await expect.poll(() => fetch(`${recreated.url}/v1/peek`), { timeout: 60_000 }).toMatchObject({ ok: true });
      const next = await take(recreated.url, 'next');
      expect(next).toBeGreaterThan(last);
      if (ordering === 'Gapless') expect([next, await take(recreated.url, 'last')]).toEqual([last + 1, last]);
    }),
);

test(
  'Strict: replicas of two releases replace each other as the holder in order',
  { tags: LONG_TAG, timeout: 300_000 },
  () =>
    withCommit({ commit: PREVIOUS_RELEASE }, async (tree) => {
      const replicas = await createReplicaSet(inject('kubeconfig'));
      onTestFinished(() => replicas.reset().then(() => replicas.close()));
      await replicas.createLedger();
      const current = await replicas.start(0, { ordering: 'Strict', outageBudgetSeconds: 600 });
      const leaseSeconds = async () =>
        (await replicas.cluster.client.get(Lease, replicas.ledgerKey))?.spec?.leaseDurationSeconds;
      await expect.poll(leaseSeconds).toBeGreaterThan(600);
      const program = join(tree.root, 'workloads/sequence-counter/main.ts');
      const released = await replicas.start(1, { ordering: 'Strict', program });
      await expect.poll(leaseSeconds).toBe(2);

      const figures = await loadWhile([current.url, released.url], 4_000, async () => {
        for (const [holder, successor] of [
          [current, released],
          [released, current],
        ] as const) {
          holder.process.kill('SIGSTOP');
          await expect.poll(async () => (await replicas.holder()).pod, { timeout: 20_000 }).toBe(successor.pod);
          holder.process.kill('SIGCONT');
          // The former holder must have seen the takeover before its successor is paused.
          const peek = async () => (await fetch(`${holder.url}/v1/peek`)).json();
          await expect.poll(peek).toMatchObject({ holder: successor.pod });
        }
      });
      expect(figures).toMatchObject({ answers: 4_000, duplicates: 0, inverted: false });
    }),
);
