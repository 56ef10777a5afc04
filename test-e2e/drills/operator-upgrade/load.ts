import type { KubeClient } from '@sluice/runtime';
import { exposeAt } from '../../../hack/local/deploy/expose.ts';
import type { Kubectl } from '../../../hack/local/deploy/kubectl.ts';
import { sum } from '../../../test-harness/statistics/statistics.ts';
import { type HoldLedger, holdConnections } from '../../../workloads/node-app/testing/load/hold-connections.ts';
import { type ClientPod, finishClientPod } from '../../fixtures/client-pod.ts';
import type { TradeLine } from '../../fixtures/clients/signed-trades.ts';
import { finishNumberFlow, startNumberFlow } from '../../fixtures/number-flow.ts';
import { finishOrderFlow, startOrderFlow } from '../../fixtures/order-flow.ts';
import { waitForResponses } from '../../fixtures/outage.ts';
import { finishRequestFlow, startRequestFlow } from '../../fixtures/request-flow.ts';
import { NAMESPACE as namespace } from './workloads.ts';

const STREAMS_PORT = 30085;
const BOOKS = ['spot', 'pinned-book'];
const COUNTERS = ['invoices', 'tickets', 'pinned-numbers'];
/** For each book. Two cores must carry this load, Kubernetes and 25 pods, and still start their replacements. */
const ORDERS_PER_SECOND = 10;
const POLL_MS = 2_000;

/** Cumulative counts over all clients. A request counts as failed even if its retry succeeded. */
export interface RequestCounts {
  readonly requests: number;
  readonly failed: number;
  /** The failed requests, counted by client and cause. */
  readonly failures: readonly string[];
}

/** The violations that the clients found in their own records. */
interface Violations {
  readonly lost: number;
  readonly duplicates: number;
  readonly severed: number;
  readonly brokenStreams: HoldLedger['broken'];
  readonly differences: readonly string[];
}

export interface Load {
  /** Waits until `orders` more orders are acknowledged, and returns the counts at that time. */
  countsAfter(orders: number): Promise<RequestCounts>;
  finish(): Promise<Violations>;
}

/**
 * Starts a client pod for each replicated book, each counter and the app, and opens streams to the app. `image` must have
 * Node.js 26. The counts include `bot`.
 */
export async function startLoad(
  client: KubeClient,
  kubectl: Kubectl,
  image: string,
  bot: ClientPod<TradeLine>,
): Promise<Load> {
  await exposeAt(client, namespace, 'shop', STREAMS_PORT);
  const clientOf = (name: string) => ({ namespace, image, pod: { name: `${name}-client`, cpu: '50m' } });
  const [books, counters, app] = await Promise.all([
    Promise.all(
      BOOKS.map((book) => startOrderFlow(client, kubectl, { ...clientOf(book), book, rate: ORDERS_PER_SECOND })),
    ),
    Promise.all(
      COUNTERS.map((counter) => startNumberFlow(client, kubectl, { ...clientOf(counter), counter, isLight: true })),
    ),
    startRequestFlow(client, kubectl, { namespace, image, urls: ['http://shop:8080'], isLight: true }),
  ]);
  const streams = await holdConnections({
    baseUrl: `http://127.0.0.1:${STREAMS_PORT}`,
    webSockets: 20,
    eventStreams: 20,
  });
  return {
    async countsAfter(more) {
      await Promise.all(books.map((book) => waitForResponses(book, more, POLL_MS)));
      const orders = await Promise.all(books.map((book) => book.lastLine()));
      const numbers = await Promise.all(counters.map((counter) => counter.lastLine()));
      const requests = await app.lastLine();
      const counts = [
        ...orders.map(({ answers, rejected, connectionErrors, failures }, index) => {
          return { name: BOOKS[index], requests: answers, failed: rejected + connectionErrors, failures };
        }),
        ...numbers.map((line, index) => ({ ...line, name: COUNTERS[index], requests: line.answers })),
        { ...requests, name: 'shop', failures: Object.keys(requests.why) },
        { ...(await bot.lastLine()), name: 'bot' },
      ];
      return {
        requests: sum(counts.map((one) => one.requests)),
        failed: sum(counts.map((one) => one.failed)),
        failures: counts.flatMap(({ name, failures }) => failures.map((failure) => `${name}: ${failure}`)),
      };
    },
    async finish() {
      const [orders, numbers, requests, held] = await Promise.all([
        Promise.all(books.map(finishOrderFlow)),
        Promise.all(counters.map(finishNumberFlow)),
        finishRequestFlow(app),
        streams.release(),
      ]);
      return {
        lost: sum(orders.map(({ lost }) => lost)),
        duplicates: sum(orders.map(({ doubled }) => doubled)) + sum(numbers.map(({ duplicates }) => duplicates)),
        severed: requests.severed,
        brokenStreams: held.broken,
        differences: await finishClientPod(bot, (line) => line.differences),
      };
    },
  };
}
