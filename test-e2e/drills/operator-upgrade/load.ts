import type { KubeClient } from '@sluice/runtime';
import { exposeAt } from '../../../hack/local/deploy/expose.ts';
import type { Kubectl } from '../../../hack/local/deploy/kubectl.ts';
import { holdConnections } from '../../../workloads/node-app/testing/load/hold-connections.ts';
import { type ClientPod, finishClientPod } from '../../fixtures/client-pod.ts';
import type { TradeLine } from '../../fixtures/clients/signed-trades.ts';
import { finishNumberFlow, startNumberFlow } from '../../fixtures/number-flow.ts';
import { finishOrderFlow, startOrderFlow } from '../../fixtures/order-flow.ts';
import { waitForResponses } from '../../fixtures/outage.ts';
import { finishRequestFlow, startRequestFlow } from '../../fixtures/request-flow.ts';
import { NAMESPACE as namespace } from './workloads.ts';

const STREAMS_PORT = 30085;
/** Two cores must carry this load, Kubernetes and 17 pods, and still start their replacements. */
const ORDERS_PER_SECOND = 20;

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
  readonly differences: readonly string[];
}

export interface Load {
  /** Waits until `orders` more orders are acknowledged, and returns the counts at that time. */
  countsAfter(orders: number): Promise<RequestCounts>;
  finish(): Promise<Violations>;
}

/** Starts a client pod for each kind, and opens streams to the app. `image` must have Node.js 24. The counts include `bot`. */
export async function startLoad(
  client: KubeClient,
  kubectl: Kubectl,
  image: string,
  bot?: ClientPod<TradeLine>,
): Promise<Load> {
  await exposeAt(client, namespace, 'shop', STREAMS_PORT);
  const [book, counter, app] = await Promise.all([
    startOrderFlow(client, kubectl, { namespace, image, book: 'spot', rate: ORDERS_PER_SECOND }),
    startNumberFlow(client, kubectl, { namespace, image, counter: 'invoices', isLight: true }),
    startRequestFlow(client, kubectl, { namespace, image, urls: ['http://shop:8080'], isLight: true }),
  ]);
  const streams = await holdConnections({
    baseUrl: `http://127.0.0.1:${STREAMS_PORT}`,
    webSockets: 20,
    eventStreams: 20,
  });
  return {
    async countsAfter(more) {
      await waitForResponses(book, more);
      const [orders, numbers, requests] = await Promise.all([lastLine(book), lastLine(counter), lastLine(app)]);
      const trades = bot === undefined ? { requests: 0, failed: 0, failures: [] } : await lastLine(bot);
      return {
        requests: orders.answers + numbers.answers + requests.requests + trades.requests,
        failed: orders.rejected + orders.connectionErrors + numbers.failed + requests.failed + trades.failed,
        failures: [
          ...orders.failures.map((failure) => `order book: ${failure}`),
          ...numbers.failures.map((failure) => `counter: ${failure}`),
          ...Object.keys(requests.why).map((failure) => `app: ${failure}`),
          ...trades.failures.map((failure) => `bot: ${failure}`),
        ],
      };
    },
    async finish() {
      const [orders, numbers, requests, held] = await Promise.all([
        finishOrderFlow(book),
        finishNumberFlow(counter),
        finishRequestFlow(app),
        streams.release(),
      ]);
      return {
        lost: orders.lost,
        duplicates: orders.doubled + numbers.duplicates,
        severed: requests.severed + held.broken.length,
        differences: bot === undefined ? [] : await finishClientPod(bot, (line) => line.differences),
      };
    },
  };
}

async function lastLine<Line>(pod: ClientPod<Line>): Promise<Line> {
  const line = (await pod.lines()).at(-1);
  if (line === undefined) throw new Error('a client pod has no output');
  return line;
}
