/**
 * `make busy-nodes`: runs two CPU-bound pods on every node, and counts the leader changes of a counter and a three-member
 * order book with default settings. Prints one JSON line, and exits with 1 if a leader changed.
 */
import { parseArgs } from 'node:util';
import { SequenceCounter } from '@sluice/api';
import { eventually, Node, Pod, pause, systemClock } from '@sluice/runtime';
import { during } from '../../../cli/screen/screen.ts';
import { buildImages } from '../../build/images/build.ts';
import { loadImages } from '../../local/cluster/env.ts';
import { countOf } from '../../test/flags.ts';
import { applyBook, leadershipTermOf, leaderWith } from '../book-failover/book.ts';
import { CampaignEnvironment } from '../harness/campaign-environment.ts';

const PODS_PER_NODE = 2;
const patience = { limitMs: 300_000, everyMs: 1_000 };

interface Terms {
  readonly counter: number;
  readonly book: number;
}

class BusyNodes extends CampaignEnvironment {
  private readonly book = { namespace: this.namespace, name: 'spot' };
  private readonly counter = { namespace: this.namespace, name: 'invoices' };

  static async prepare(): Promise<BusyNodes> {
    return new BusyNodes(await CampaignEnvironment.parts('sluice-busy-nodes'));
  }

  async startWorkloads(): Promise<void> {
    const spec = { replicas: 3, auth: { allowAnonymous: true } };
    const counter = { apiVersion: 'sluice.dev/v1alpha1', kind: 'SequenceCounter', metadata: this.counter, spec };
    await this.client.apply(SequenceCounter, counter, { fieldManager: 'busy-nodes' });
    await applyBook(this.client, this.book, { replicas: 3, storage: { size: '500Mi' } });
  }

  /** Waits until both workloads have three ready pods and a leader, and returns the numbers of their leadership terms. */
  terms(): Promise<Terms> {
    return eventually('both workloads have a leader', patience, async () => {
      const status = (await this.client.get(SequenceCounter, this.counter))?.status;
      if (status?.readyReplicas !== 3 || status.holder === undefined) return undefined;
      if ((await leaderWith(3, this.client, this.book)) === undefined) return undefined;
      return { counter: Number(status.epoch), book: (await leadershipTermOf(this.client, this.book)).number };
    });
  }

  /** Starts the CPU-bound pods, and returns their number once all are running. */
  async saturate(): Promise<number> {
    const image = (await buildImages(['node-app']))['node-app'];
    await loadImages([image]);
    const nodes = (await this.client.list(Node, {})).items.map(({ metadata }) => metadata.name);
    const placements = nodes.flatMap((node) => Array.from({ length: PODS_PER_NODE }, () => node));
    const container = {
      name: 'spin',
      image,
      command: ['node', '-e', 'for (;;);'],
      resources: { requests: { cpu: '100m' } },
    };
    for (const [index, nodeName] of placements.entries()) {
      const metadata = { namespace: this.namespace, name: `busy-${index}`, labels: { busy: 'true' } };
      const spec = { nodeName, terminationGracePeriodSeconds: 1, containers: [container] };
      await this.client.create(Pod, { apiVersion: 'v1', kind: 'Pod', metadata, spec });
    }
    await this.kubectl('-n', this.namespace, 'wait', 'pod', '-l', 'busy', '--for=condition=Ready', '--timeout=5m');
    return placements.length;
  }

  async relieve(): Promise<void> {
    await this.kubectl('-n', this.namespace, 'delete', 'pod', '-l', 'busy');
  }

  finish(): Promise<void> {
    return this.clear('seqc,ob');
  }
}

const { values } = parseArgs({ options: { minutes: { type: 'string', default: '5' } } });
const minutes = countOf('minutes', values.minutes, 60);
const cluster = await BusyNodes.prepare();
try {
  await cluster.startWorkloads();
  const before = await during(cluster.screen, 'workloads', () => cluster.terms());
  const busyPods = await during(cluster.screen, 'CPU-bound pods', async (step) => {
    const count = await cluster.saturate();
    step.update(`${count} pods for ${minutes} minutes`);
    await pause(systemClock, minutes * 60_000);
    return count;
  }).finally(() => cluster.relieve());
  const after = await cluster.terms();
  const changes = { counterLeaderChanges: after.counter - before.counter, bookLeaderChanges: after.book - before.book };
  console.log(JSON.stringify({ minutes, busyPods, ...changes }));
  process.exitCode = Object.values(changes).every((count) => count === 0) ? 0 : 1;
} finally {
  await cluster.finish();
}
