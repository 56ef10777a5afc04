import { Node, Pod, pause, systemClock } from '@sluice/runtime';
import { expect } from 'vitest';
import { during } from '../../cli/screen/screen.ts';
import { applyBook, leadershipTermOf, leaderWith } from '../fixtures/book.ts';
import { restricted } from '../fixtures/client-pod.ts';
import { waitFor } from '../fixtures/cluster.ts';
import { counterOf } from '../fixtures/counter.ts';
import { drill } from '../fixtures/drill.ts';
import { countVariable } from '../fixtures/variables.ts';

const minutes = countVariable('MINUTES', 5, 60);
const PODS_PER_NODE = 2;

function busyPodSpec(nodeName: string, image: string) {
  const container = {
    name: 'spin',
    image,
    command: ['node', '-e', 'for (;;);'],
    resources: { requests: { cpu: '100m' } },
    securityContext: restricted.container,
  };
  return { nodeName, securityContext: restricted.pod, terminationGracePeriodSeconds: 1, containers: [container] };
}

drill('CPU-bound pods on every node cause no leader change', ['order-book', 'sequence-counter'], async (context) => {
  const { client, kubectl, namespace, images, screen } = context;
  const book = { namespace, name: 'spot' };
  const counter = counterOf(context);
  const terms = async () => {
    const { status } = await counter.reaches('three ready pods and a holder', (seen) => {
      return seen.status?.readyReplicas === 3 && seen.status.holder !== undefined;
    });
    await waitFor('three members', () => leaderWith(3, client, book));
    return { counter: Number(status?.epoch), book: (await leadershipTermOf(client, book)).number };
  };
  await applyBook(client, book, { replicas: 3, storage: { size: '500Mi' } });
  await counter.apply({ replicas: 3 });
  const before = await terms();

  const { items: nodes } = await client.list(Node, {});
  const placements = nodes.flatMap(({ metadata }) => Array.from({ length: PODS_PER_NODE }, () => metadata.name));
  await during(screen, `${placements.length} CPU-bound pods`, async () => {
    for (const [index, node] of placements.entries()) {
      const metadata = { namespace, name: `busy-${index}`, labels: { busy: 'true' } };
      await client.create(Pod, {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata,
        spec: busyPodSpec(node, images['node-app']),
      });
    }
    await kubectl('-n', namespace, 'wait', 'pod', '-l', 'busy', '--for=condition=Ready', '--timeout=5m');
    await pause(systemClock, minutes * 60_000);
  }).finally(() => kubectl('-n', namespace, 'delete', 'pod', '-l', 'busy'));

  const after = await terms();
  const changes = { counterLeaderChanges: after.counter - before.counter, bookLeaderChanges: after.book - before.book };
  context.report({ minutes, busyPods: placements.length, ...changes });
  expect(changes).toEqual({ counterLeaderChanges: 0, bookLeaderChanges: 0 });
});
