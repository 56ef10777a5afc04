import { SequenceCounter } from '@sluice/api';
import { Lease, Pod } from '@sluice/runtime';
import { beforeAll, expect, test } from 'vitest';
import { quantiles } from '../test-harness/statistics/statistics.ts';
import { byTier, LONG_TAG } from '../test-harness/tier.ts';
import { type Cluster, killContainer, useCluster, waitFor, withNamespace } from './fixtures/cluster.ts';
import { applyCounter, isReady } from './fixtures/counter.ts';

// Measures how long the operator has no leader after the leader's pod is deleted or its process is killed. Timings are
// printed, not asserted, because the machine may be busy. Use REPEATS=50 for figures to publish.

const repeats = Number(process.env.REPEATS ?? byTier({ short: 1, long: 2 }));
const namespace = 'sluice-system';
const operators = { namespace, labelSelector: 'app.kubernetes.io/name=sluice-operator' };
const limitMs = repeats * 120_000;

let cluster: Cluster;
beforeAll(async () => {
  cluster = await useCluster();
});

interface Held {
  /** The holder's identity, or '' while the Lease is released. */
  readonly holder: string;
  readonly epoch: number;
}

async function held(): Promise<Held> {
  const lease = await cluster.client.get(Lease, { namespace, name: 'sluice-operator' });
  return { holder: lease?.spec?.holderIdentity ?? '', epoch: lease?.spec?.leaseTransitions ?? 0 };
}

/** Waits until all replicas are ready and one of them is the leader, and returns the leader's pod and Lease state. */
async function settledLeader(): Promise<Held & { readonly pod: Pod }> {
  return waitFor('two operators are ready and one leads', async () => {
    const { items } = await cluster.client.list(Pod, operators);
    const ready = items.filter(
      ({ metadata, status }) =>
        metadata.deletionTimestamp === undefined &&
        status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True'),
    );
    const now = await held();
    // The holder identity is the pod name with a random suffix.
    const pod = ready.find(({ metadata }) => now.holder.startsWith(`${metadata.name}_`));
    return items.length === 2 && ready.length === 2 && pod !== undefined && { ...now, pod };
  });
}

/**
 * Polls the Lease every 10 ms until it has a new holder. Returns when the takeover, and any release before it, was
 * observed.
 */
async function succession(before: Held): Promise<{ next: Held; releasedAt: number | undefined; takenAt: number }> {
  let releasedAt: number | undefined;
  const next = await waitFor(
    'another process leads',
    async () => {
      const now = await held();
      if (now.holder === '') releasedAt ??= performance.now();
      return now.holder !== '' && now.holder !== before.holder && now;
    },
    60_000,
    10,
  );
  return { next, releasedAt, takenAt: performance.now() };
}

/** Formats timings as `p50 412 ms, p90 530 ms, most 655 ms of 50`. */
function summary(times: readonly number[]): string {
  const [p50, p90, most] = quantiles(times, [0.5, 0.9, 1]).map(Math.round);
  return `p50 ${p50} ms, p90 ${p90} ms, most ${most} ms of ${times.length}`;
}

/** Prints each result of a long run, which shows progress and preserves the results if the run is interrupted. */
function progress(what: string, done: number, ms: number): void {
  if (repeats > 2) process.stderr.write(`${what} ${done}/${repeats}: ${Math.round(ms)} ms\n`);
}

async function deletePod({ metadata }: Pod): Promise<void> {
  await cluster.client.delete(Pod, { namespace, name: metadata.name }, { preconditions: { uid: metadata.uid ?? '' } });
}

test(
  'a leader whose pod is deleted hands over leadership',
  async () => {
    const sinceDeletion: number[] = [];
    const sinceRelease: number[] = [];
    for (let i = 0; i < repeats; i++) {
      const leader = await settledLeader();
      const deletedAt = performance.now();
      await deletePod(leader.pod);
      const { next, releasedAt, takenAt } = await succession(leader);
      expect(next.epoch).toBe(leader.epoch + 1);
      sinceDeletion.push(takenAt - deletedAt);
      // If the Lease was released and acquired between two polls, the release was not observed.
      sinceRelease.push(releasedAt === undefined ? 0 : takenAt - releasedAt);
      progress('hand-over', i + 1, takenAt - deletedAt);
    }
    console.log(`hand-over since the pod was deleted: ${summary(sinceDeletion)}`);
    console.log(`hand-over since the Lease was released: ${summary(sinceRelease)}`);
  },
  limitMs,
);

// In the short tier, demo.test.ts kills the leading operator.
test('a killed leader is replaced when its Lease expires', { tags: LONG_TAG, timeout: limitMs }, async () => {
  const sinceCommand: number[] = [];
  const sinceKill: number[] = [];
  for (let i = 0; i < repeats; i++) {
    const leader = await settledLeader();
    const commandedAt = performance.now();
    await killContainer(cluster, namespace, leader.pod.metadata.name);
    const killedAt = performance.now();
    const { next, takenAt } = await succession(leader);
    expect(next.epoch).toBe(leader.epoch + 1);
    sinceCommand.push(takenAt - commandedAt);
    sinceKill.push(takenAt - killedAt);
    progress('fail-over', i + 1, takenAt - killedAt);
    // Replace the pod so that the next iteration does not wait for the container's restart backoff.
    await deletePod(leader.pod);
  }
  console.log(`crash fail-over since the kill: ${summary(sinceKill)} (since its command: ${summary(sinceCommand)})`);
});

test('a resource that is applied while the operator has no leader becomes Ready', { tags: LONG_TAG }, async () => {
  await withNamespace(cluster, async (counterNamespace) => {
    const key = { namespace: counterNamespace, name: 'numbers' };
    const leader = await settledLeader();
    await killContainer(cluster, namespace, leader.pod.metadata.name);
    await applyCounter(cluster.client, key, { replicas: 2, deletionPolicy: 'Delete' });
    await succession(leader);
    await waitFor('the counter is Ready', async () => {
      const current = await cluster.client.get(SequenceCounter, key);
      return current !== undefined && isReady(current);
    });
  });
});
