import { setTimeout as pause } from 'node:timers/promises';
import { eventually } from '@sluice/runtime';
import { during, type Screen } from '../../cli/screen/screen.ts';
import { prepareContainerKill } from '../../hack/local/deploy/containers.ts';
import { applyBook, leaderWith } from '../../test-e2e/fixtures/book.ts';
import type { SamplesOf } from '../figures/catalog.ts';
import type { Figures } from '../load/recorder.ts';
import { inNamespace, limits, namespace, startTestbed } from '../replicated/testbed.ts';

const key = { namespace, name: 'spot' };
const MEMBERS = 3;
const load = { protocol: 'book', host: key.name, port: 8080, connections: 64, mix: 'orders', rate: 200 } as const;
const SECONDS = 10;
const WARM_UP_SECONDS = 2;
/** The first leader has served this long before the first round, so that its p99 is a steady one. */
const FIRST_WARM_UP_SECONDS = 30;

/** Compares the p99 of the ten seconds that begin with a kill of the leader's Raft sidecar with that of the ten before. */
export async function failoverLatency(screen: Screen, rounds: number): Promise<SamplesOf<'headlines ONLY=failover'>> {
  await using cleanUp = new AsyncDisposableStack();
  const { client, run } = await startTestbed(screen, cleanUp, [key.name]);
  await applyBook(client, key, { replicas: MEMBERS, limits });
  await inNamespace('wait', '--for=condition=Ready', `ob/${key.name}`, '--timeout=5m');
  let seed = 0;
  const send = (warmUpSeconds: number): Promise<Figures> =>
    run({ ...load, seed: ++seed, seconds: SECONDS, warmUpSeconds });
  const ours: number[] = [];
  const peer: number[] = [];
  while (ours.length < rounds) {
    await during(screen, `failover ${ours.length + 1} of ${rounds}`, async () => {
      const name = await eventually('all members are ready', { limitMs: 300_000, everyMs: 1_000 }, () =>
        leaderWith(MEMBERS, client, key),
      );
      const kill = await prepareContainerKill(client, { namespace, name }, 'order-book-log');
      const steady = await send(ours.length === 0 ? FIRST_WARM_UP_SECONDS : WARM_UP_SECONDS);
      const [after] = await Promise.all([send(WARM_UP_SECONDS), pause(1_000 * WARM_UP_SECONDS).then(kill)]);
      // These orders have no client order ID, so one that was in flight can end with an unknown outcome.
      screen.line(`p99 ${after.p99.toFixed(1)} ms after, ${steady.p99.toFixed(1)} ms before; ${after.failed} failed`);
      ours.push(after.p99);
      peer.push(steady.p99);
    });
  }
  return { latency: { ours, peer } };
}
