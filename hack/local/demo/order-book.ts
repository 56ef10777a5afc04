import { setTimeout as sleep } from 'node:timers/promises';
import { OrderBook } from '@sluice/api';
import type { Step } from '../../../cli/screen/screen.ts';
import {
  type AcknowledgedOrder,
  runOrderLoad,
} from '../../../test-harness/order-book-verification/load/run-order-load.ts';
import { defaultVersion, laterVersion } from '../../build/images/build.ts';
import type { BookRecord } from '../../build/pictures/failover.ts';
import { discardData } from './ending.ts';
import { DEMO_NAMESPACE, urls } from './endpoints.ts';
import { exactly, type Figure, informational } from './figures.ts';
import { killCommand } from './kill.ts';
import { requestWithRetries } from './request.ts';
import { type Command, type Demo, kubectlCommand, longestPause, perform, reached, show } from './story.ts';

export const BOOK = { namespace: DEMO_NAMESPACE, name: 'spot' } as const;
/** Four connections send up to 100 commands per second, which leaves most of two cores to the cluster. */
const LOAD = { url: urls.orderBook, commands: Number.POSITIVE_INFINITY, connections: 4, pauseMs: 40 } as const;

/** Creates the order book from the sample. The demo's book of an earlier run is deleted first, with its volumes. */
export async function createBook(demo: Demo): Promise<void> {
  const inNamespace = ['-n', DEMO_NAMESPACE, '--ignore-not-found'];
  await discardData(demo.kubectl, 'ob/spot');
  await demo.kubectl('delete', 'ob/spot', '--cascade=foreground', ...inNamespace);
  await demo.kubectl('delete', 'pvc', '-l', 'app.kubernetes.io/instance=spot', ...inNamespace);
  await perform(demo, 'Create an order book', async (step) => {
    await show(demo, kubectlCommand(demo, 'apply', '-f', 'config/samples/orderbook.yaml'));
    await discardData(demo.kubectl, 'ob/spot');
    return serving(demo, step, { members: 1, version: defaultVersion });
  });
}

/**
 * Scales the book, kills its leader and upgrades it, while a client sends orders and records the responses. The client
 * continues for `restMs` after each step.
 */
export async function operateBook(demo: Demo, restMs: number): Promise<{ record: BookRecord; figures: Figure[] }> {
  await requestWithRetries(`${urls.orderBook}/v1/symbols`, {});
  const orders: AcknowledgedOrder[] = [];
  const responses: BookRecord['responses'][number][] = [];
  const steps: BookRecord['steps'][number][] = [];
  const stop = new AbortController();
  const load = runOrderLoad({
    ...LOAD,
    signal: stop.signal,
    onAcknowledged: (order) => orders.push(order),
    onResponse: (latencyMs) => responses.push({ atMs: performance.now(), latencyMs }),
  });
  const change = (title: string, command: Command, goal: Goal): Promise<void> =>
    perform(demo, title, async (step) => {
      const startMs = performance.now();
      await show(demo, command);
      const state = await serving(demo, step, goal);
      const endMs = performance.now();
      const times = responses.map(({ atMs }) => atMs);
      const pauseMs = longestPause(times, startMs, endMs);
      steps.push({ title, startMs, endMs, pauseMs });
      return `${state}; longest pause of orders ${pauseMs} ms`;
    }).then(() => sleep(restMs));

  try {
    // The first responses are slow while V8 compiles the book's code, and belong to no step.
    await sleep(2_000);
    const three = { members: 3, version: defaultVersion };
    await change('Scale to 3 members', kubectlCommand(demo, 'scale', 'ob/spot', '--replicas=3'), three);
    const leader = (await demo.client.get(OrderBook, BOOK))?.status?.leader ?? '';
    const kill = await killCommand(demo, leader);
    await change('Kill the leader', kill, { ...three, hasRecovered: kill.hasRestarted });
    const patch = ['patch', 'ob/spot', '--type=merge', '-p', JSON.stringify({ spec: { version: laterVersion } })];
    const upgraded = { members: 3, version: laterVersion };
    await change('Upgrade to a relabeled build', kubectlCommand(demo, ...patch), upgraded);
  } finally {
    stop.abort();
  }
  const { trades, failed } = await load;
  const figures = [
    { what: 'acknowledged orders, trades', value: `${orders.length}, ${trades}`, passed: trades > 0 },
    exactly('lost orders', await countMissing(orders), 0),
    exactly('commands without a response', failed, 0),
    ...steps.map(({ title, pauseMs }) => informational(`longest pause: ${title.toLowerCase()}`, `${pauseMs} ms`)),
  ];
  return { record: { responses, steps }, figures };
}

interface Goal {
  readonly members: number;
  readonly version: string;
  /** Tells a recovered book from one whose status does not show the fault yet. */
  readonly hasRecovered?: () => Promise<boolean>;
}

function serving({ client }: Demo, step: Step, { members, version, hasRecovered }: Goal): Promise<string> {
  return reached(step, async () => {
    const isPastFault = (await hasRecovered?.()) ?? true;
    const { status, metadata } = (await client.get(OrderBook, BOOK)) ?? {};
    const ready = status?.conditions?.find(({ type }) => type === 'Ready');
    const isReady = ready?.status === 'True' && ready.observedGeneration === metadata?.generation;
    // A new member is ready before it becomes a voter, and cannot take over until then.
    const current = status?.members?.filter(
      (one) => one.version === version && /Leader|Follower/.test(one.role) && one.votes !== false,
    ).length;
    return {
      state: `${current ?? 0} of ${members} members on ${version}, leader ${status?.leader ?? 'none'}`,
      isReached: isPastFault && isReady && current === members && status?.readyReplicas === members,
    };
  });
}

/** Looks up every order that the book acknowledged, and counts those that it does not have. */
async function countMissing(orders: readonly AcknowledgedOrder[]): Promise<number> {
  const remaining = orders.values();
  let missing = 0;
  const lookUp = async (): Promise<void> => {
    for (const { id, account, clientOrderId } of remaining) {
      const headers = { 'sluice-account': account };
      const { body } = await requestWithRetries(`${urls.orderBook}/v1/orders/${id}`, { headers });
      if (JSON.parse(body).clientOrderId !== clientOrderId) missing += 1;
    }
  };
  await Promise.all(Array.from({ length: 16 }, lookUp));
  return missing;
}
