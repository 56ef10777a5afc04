import { setTimeout as pause } from 'node:timers/promises';
import { leaderRequests, memberName, ordinalOf } from '@sluice/contract';
import { eventually, type KubeClient, Lease } from '@sluice/runtime';
import { during, type Screen } from '../../cli/screen/screen.ts';
import { prepareContainerKill } from '../../hack/local/deploy/containers.ts';
import { applyBook, leaderWith } from '../../test-e2e/fixtures/book.ts';
import type { Samples, SamplesOf } from '../figures/catalog.ts';
import type { Figures } from '../load/recorder.ts';
import { inNamespace, limits, namespace, startTestbed, type Testbed } from '../replicated/testbed.ts';

const key = { namespace, name: 'spot' };
const MEMBERS = 3;
const load = { protocol: 'book', host: key.name, port: 8080, connections: 64, mix: 'orders', rate: 200 } as const;
const SECONDS = 10;
const WARM_UP_SECONDS = 1;
/** The first leader serves this long before the first round, so that its p99 is a steady one. */
const FIRST_WARM_UP_SECONDS = 20;

/** Resolves to a function that ends the leadership of `leader`. */
type PrepareChange = (client: KubeClient, leader: string) => Promise<() => Promise<unknown>>;

const prepareKill: PrepareChange = (client, name) =>
  prepareContainerKill(client, { namespace, name }, 'order-book-log');

const prepareSwitchover: PrepareChange = async (client, leader) => {
  const successor = memberName(key.name, ((ordinalOf(key.name, leader) ?? 0) + 1) % MEMBERS);
  const annotations = leaderRequests.patch({ switchover: successor });
  return () => client.mergePatch(Lease, { namespace, name: `${key.name}-leader` }, { metadata: { annotations } });
};

/** Compares the p99 of the ten seconds that begin with a change of the leader with that of the ten before. */
export async function failoverLatency(screen: Screen, rounds: number): Promise<SamplesOf<'headlines ONLY=failover'>> {
  await using cleanUp = new AsyncDisposableStack();
  const testbed = await startTestbed(screen, cleanUp, [key.name]);
  await applyBook(testbed.client, key, { replicas: MEMBERS, limits });
  await inNamespace('wait', '--for=condition=Ready', `ob/${key.name}`, '--timeout=5m');
  await during(screen, 'warm-up', () => send(testbed, FIRST_WARM_UP_SECONDS));
  const measure = (name: string, prepare: PrepareChange): Promise<Samples> =>
    during(screen, name, async () => {
      const results = [];
      while (results.length < rounds) results.push(await measureChange(testbed, prepare, screen));
      return { ours: results.map(({ after }) => after.p99), peer: results.map(({ before }) => before.p99) };
    });
  // The switchovers come first, so that they include members that have never been the leader.
  return { switchover: await measure('switchovers', prepareSwitchover), kill: await measure('kills', prepareKill) };
}

async function measureChange(
  testbed: Testbed,
  prepare: PrepareChange,
  screen: Screen,
): Promise<Record<'before' | 'after', Figures>> {
  const { client } = testbed;
  const currentLeader = (): Promise<string> =>
    eventually('all members are ready', { limitMs: 300_000, everyMs: 500 }, () => leaderWith(MEMBERS, client, key));
  const leader = await currentLeader();
  const change = await prepare(client, leader);
  const before = await send(testbed, SECONDS);
  const [after] = await Promise.all([send(testbed, SECONDS), pause(1_000 * WARM_UP_SECONDS).then(change)]);
  if ((await currentLeader()) === leader) throw new Error(`${leader} is still the leader.`);
  // These orders have no client order ID, so one that is in flight at a kill can end with an unknown outcome.
  screen.line(`p99 ${after.p99.toFixed(1)} ms after, ${before.p99.toFixed(1)} ms before; ${after.failed} failed`);
  return { before, after };
}

let loads = 0;

function send({ run }: Testbed, seconds: number): Promise<Figures> {
  return run({ ...load, seed: ++loads, seconds, warmUpSeconds: WARM_UP_SECONDS });
}
