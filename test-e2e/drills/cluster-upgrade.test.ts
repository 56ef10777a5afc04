/** The two disruptions of a cluster upgrade: every node is drained, and the API server is unavailable. */
import { OrderBook } from '@sluice/api';
import { Deployment, Pod, pause, systemClock } from '@sluice/runtime';
import { expect } from 'vitest';
import { CLUSTER_NAME } from '../../hack/local/cluster/environment.ts';
import { nodeNames } from '../../hack/local/cluster/kind-config.ts';
import { withoutApiServer } from '../../hack/local/deploy/containers.ts';
import { applyBook, leaderWith } from '../fixtures/book.ts';
import { withClient } from '../fixtures/book-client.ts';
import { finishClientPod, restricted } from '../fixtures/client-pod.ts';
import { conditionOf, waitFor } from '../fixtures/cluster.ts';
import { applyCounter } from '../fixtures/counter.ts';
import { type Drill, drill } from '../fixtures/drill.ts';
import { noAnomalies, startLoadedBook } from '../fixtures/loaded-book.ts';
import { startNumberFlow } from '../fixtures/number-flow.ts';
import { waitForResponses } from '../fixtures/outage.ts';
import { finishRequestFlow, startRequestFlow } from '../fixtures/request-flow.ts';
import { progressIs, type SampleApp, sampleApps } from '../fixtures/sample-apps.ts';
import { countVariable } from '../fixtures/variables.ts';

const minutes = countVariable('MINUTES', 5, 9);
const [, ...workers] = nodeNames(CLUSTER_NAME);
const inOrder = { duplicates: 0, isInverted: false };
const figures: Record<string, object> = {};

drill('broken tenants block no drain, and healthy ones fail no request', ['order-book'], async (context) => {
  const { kubectl, namespace } = context;
  const [book, counter, app] = await Promise.all([
    startLoadedBook(context, { rate: 20 }),
    startCounter(context, 'numbers', 3),
    startApp(context),
    loseBook(context),
    crashCounter(context),
  ]);

  // A NetworkPolicy drops the first packets of a new client pod, until the nodes have learned its address.
  const retriesAtStart = await book.retries();
  const drainSeconds = await context.rounds('drains', workers.length, async (index) => {
    const node = workers[index] ?? '';
    const startMs = systemClock.monotonic();
    try {
      await kubectl('drain', node, '--ignore-daemonsets', '--delete-emptydir-data', '--timeout=180s');
      return Math.round((systemClock.monotonic() - startMs) / 1_000);
    } finally {
      // A member with a local volume can restart only on its node.
      await kubectl('uncordon', node);
      await kubectl('-n', namespace, 'wait', '--for=condition=Ready', 'ob/spot', 'seqc/numbers', '--timeout=180s');
      await book.settled();
    }
  });

  const orders = { ...(await book.verify()), failed: (await book.retries()) - retriesAtStart };
  const result = { drainSeconds, book: orders, counter: await counter.finish(), app: await app.finish() };
  figures.drains = result;
  context.report(figures);
  expect(result).toMatchObject({
    book: { ...noAnomalies, failed: 0 },
    counter: { ...inOrder, failures: [] },
    app: { failed: 0 },
  });
});

drill('counters serve without the API server, as a Deployment does', ['sequence-counter'], async (context) => {
  const [one, three, plain] = await Promise.all([
    startCounter(context, 'one', 1),
    startCounter(context, 'three', 3),
    startDeployment(context),
  ]);

  await context.rounds('API server outage', 1, () =>
    withoutApiServer(0, async () => {
      await pause(systemClock, minutes * 60_000);
      await expect(context.kubectl('get', '--raw=/livez', '--request-timeout=2s')).rejects.toThrow();
    }),
  );
  // The load continues while the controllers catch up, because they may consider the nodes lost.
  await pause(systemClock, 30_000);

  const result = { one: await one.finish(), three: await three.finish(), deployment: await plain.finish() };
  figures.outage = { minutes, ...result };
  context.report(figures);
  expect(result).toMatchObject({ one: inOrder, three: inOrder });
  expect(Math.max(result.one.failed, result.three.failed)).toBeLessThanOrEqual(result.deployment.failed);
});

/** Resolves when the counter has had ten seconds of traffic, from which it sizes its reserve. */
async function startCounter({ client, kubectl, namespace, images }: Drill, name: string, replicas: number) {
  await applyCounter(client, { namespace, name }, { replicas });
  await kubectl('-n', namespace, 'wait', '--for=condition=Ready', `seqc/${name}`, '--timeout=240s');
  const pod = { name: `${name}-client`, cpu: '100m' };
  const options = { namespace, counter: name, image: images['node-app'], isLight: true, pod };
  const flow = await startNumberFlow(client, kubectl, options);
  await waitForResponses(flow, 100);
  return {
    finish: () =>
      finishClientPod(
        flow,
        ({ answers, failed, failures, verdict }) => verdict && { answers, failed, failures, ...verdict },
      ),
  };
}

async function startApp(context: Drill) {
  const app = sampleApps(context)[0] as SampleApp;
  await app.apply({ version: '1' });
  await app.reaches('its rollout', progressIs('RolloutComplete'));
  return startRequests(context, app.name);
}

async function startDeployment(context: Drill) {
  const { client, kubectl, namespace, images } = context;
  const labels = { app: 'plain' };
  const containers = [{ name: 'app', image: images['go-app'], securityContext: restricted.container }];
  const template = { metadata: { labels }, spec: { containers, securityContext: restricted.pod } };
  await client.create(Deployment, {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace, name: 'plain' },
    spec: { replicas: 3, selector: { matchLabels: labels }, template },
  });
  await kubectl('-n', namespace, 'expose', 'deployment/plain', '--port=8080');
  return startRequests(context, 'plain');
}

async function startRequests({ client, kubectl, namespace, images }: Drill, service: string) {
  const options = { namespace, image: images['node-app'], urls: [`http://${service}:8080`], isLight: true };
  const flow = await startRequestFlow(client, kubectl, options);
  return { finish: () => finishRequestFlow(flow) };
}

async function loseBook({ client, kubectl, namespace }: Drill): Promise<void> {
  const key = { namespace, name: 'lost' };
  await applyBook(client, key, { replicas: 1 });
  await waitFor('the book to be ready', () => leaderWith(1, client, key));
  const sequence = await withClient(namespace, key.name, (book) => book.place('100.00').then(book.sequence));
  await waitFor('the status to count the order', async () => {
    return Number((await client.get(OrderBook, key))?.status?.sequence) >= sequence;
  });
  await kubectl('-n', namespace, 'delete', 'pvc/data-lost-0', 'pod/lost-0', '--wait=false');
  await waitFor('DataLost', async () => conditionOf(await client.get(OrderBook, key), 'Ready')?.reason === 'DataLost');
}

async function crashCounter({ client, namespace }: Drill): Promise<void> {
  const tooLittle = { memory: '20Mi' };
  const pod = { resources: { requests: tooLittle, limits: tooLittle } };
  await applyCounter(client, { namespace, name: 'crashing' }, { pod });
  await waitFor('a crash loop', async () => {
    const { status } = (await client.get(Pod, { namespace, name: 'crashing-0' })) ?? {};
    return status?.containerStatuses?.some(({ restartCount }) => restartCount > 1);
  });
}
