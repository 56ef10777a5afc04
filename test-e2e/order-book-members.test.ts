import { beforeAll, expect, test } from 'vitest';
import { applyBook, leaderWith } from './fixtures/book.ts';
import { type Cluster, killContainer, useCluster, waitFor, waitForKubectl, withNamespace } from './fixtures/cluster.ts';
import { type OrderFlow, type OrderLine, startOrderFlow } from './fixtures/order-flow.ts';

// Scales an OrderBook from one member to three and back, and kills its leader, while an in-cluster client places
// orders.

let cluster: Cluster;
let image: string;

beforeAll(async () => {
  cluster = await useCluster();
  image = cluster.images['node-app'];
});

const name = 'spot';

test('a book scales from one member to three and back, and loses two leaders, without losing or duplicating an order', async () => {
  await withNamespace(cluster, async (namespace) => {
    let flow: OrderFlow | undefined;
    const last = async (): Promise<OrderLine | undefined> => (await flow?.lines())?.at(-1);
    const more = async (what: string): Promise<void> => {
      const before = (await last())?.answers ?? 0;
      await waitForKubectl(`orders go on after ${what}`, async () => ((await last())?.answers ?? 0) > before + 100);
      console.log(`${what}: ${JSON.stringify(await last())}`);
    };
    const scale = (replicas: number): Promise<void> =>
      applyBook(cluster.client, { namespace, name }, { replicas, storage: { size: '500Mi' } });
    const has = (members: number): Promise<string> => {
      const look = () => leaderWith(members, cluster.client, { namespace, name });
      return waitFor(`a leader with ${members - 1} followers`, look, 240_000);
    };

    await scale(1);
    await has(1);
    flow = await startOrderFlow(cluster.client, cluster.kubectl, { namespace, book: name, image });
    await more('one member');
    await scale(3);
    const first = await has(3);
    await more('three members');

    await killContainer(cluster, namespace, first);
    await more('kill -9 of the leader');
    const second = await has(3);

    await cluster.kubectl('-n', namespace, 'delete', 'pod', second, '--grace-period=0', '--force');
    await more('a leader whose pod is gone');
    await has(3);

    await scale(1);
    await has(1);
    await more('one member');
    await flow.end();
    const verdict = await waitForKubectl('every order to be verified', async () => (await last())?.verdict);
    console.log(JSON.stringify(verdict));
    expect(verdict).toEqual({ members: 1, lost: 0, doubled: 0, staleAcks: 0, staleReads: 0 });
  });
});
