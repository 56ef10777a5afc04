import { OrderBook, type OrderBookMember, type OrderBookSpec } from '@sluice/api';
import { eventually, type KubeClient, Pod } from '@sluice/runtime';
import { during } from '../../../cli/screen/screen.ts';
import { buildImages } from '../../build/images/build.ts';
import { loadImages } from '../../local/cluster/env.ts';
import { CampaignEnvironment, type CampaignEnvironmentParts } from '../harness/campaign-environment.ts';
import { linesDuring, longestOutage, waitForResponses } from '../harness/outage.ts';
import { applyBook, leadershipTermOf, leaderWith } from './book.ts';
import { DEFAULT_RATE, finishOrderFlow, type OrderFlow, type OrderTotals, startOrderFlow } from './order-flow.ts';
import { RESTING_PER_ACCOUNT } from './resting.ts';

const NAME = 'spot';
const SETTLE_MS = 600_000;

/** What the client observed during a fault or a change to the order book. */
export interface ClientObservation {
  /** Longest time without an acknowledgement. */
  readonly silenceMs: number;
  /** Longest response time of the cluster DNS in the same period, as a control. */
  readonly controlMs: number;
  readonly hasNewLeader: boolean;
}

/** Sets the exit code to 1 if the client found a lost or duplicated order, a stale acknowledgement or a stale read. */
export function setExitCode({ lost, doubled, staleAcks, staleReads }: OrderTotals): void {
  process.exitCode = lost + doubled + staleAcks + staleReads === 0 ? 0 : 1;
}

/**
 * A replicated order book in its own namespace on the kind cluster, with an in-cluster client that trades continuously.
 */
export class BookEnvironment extends CampaignEnvironment {
  readonly pods: readonly string[];
  private readonly spec: Partial<OrderBookSpec>;
  private readonly flow: OrderFlow;

  private constructor(
    parts: CampaignEnvironmentParts,
    pods: readonly string[],
    spec: Partial<OrderBookSpec>,
    flow: OrderFlow,
  ) {
    super(parts);
    this.pods = pods;
    this.spec = spec;
    this.flow = flow;
  }

  /**
   * Creates the order book and the client. `resting` is the number of orders that stay open, and `rate` is additional
   * orders per second.
   */
  static async prepare(
    namespace: string,
    { members = 3, resting = 0, rate = DEFAULT_RATE } = {},
  ): Promise<BookEnvironment> {
    const parts = await CampaignEnvironment.parts(namespace);
    const { screen, client, kubectl } = parts;
    return during(screen, 'start order book and client', async () => {
      const spec = { replicas: members, cpu: '250m', ...(resting > 0 && specForRestingOrders(resting)) };
      await applyBook(client, { namespace, name: NAME }, spec);
      const { 'node-app': image } = await buildImages(['node-app'], { report: () => undefined });
      await loadImages([image]);
      await leaderOf(members, client, namespace);
      const pods = Array.from({ length: members }, (_, ordinal) => `${NAME}-${ordinal}`);
      const flow = await startOrderFlow(client, kubectl, { namespace, book: NAME, image, resting, rate });
      const environment = new BookEnvironment(parts, pods, spec, flow);
      await waitForResponses(flow, 100);
      return environment;
    });
  }

  change(spec: Partial<OrderBookSpec>): Promise<void> {
    return applyBook(this.client, { namespace: this.namespace, name: NAME }, { ...this.spec, ...spec });
  }

  /** Waits until `members` members are ready with the latest spec, and resolves to the leader's name. */
  settled(members = this.pods.length): Promise<string> {
    return leaderOf(members, this.client, this.namespace);
  }

  /**
   * Runs `event` and resolves to what the client observed from its start until one second after acknowledgements
   * resumed.
   */
  async watch(event: () => Promise<void>): Promise<ClientObservation> {
    const before = await this.termNumber();
    const lines = await linesDuring(this.flow, event);
    const controlMs = Math.max(...lines.map((line) => line.controlMs));
    return { silenceMs: longestOutage(lines), controlMs, hasNewLeader: (await this.termNumber()) !== before };
  }

  /** Verifies every acknowledged order and deletes the order book. */
  async end(): Promise<OrderTotals> {
    const totals = await finishOrderFlow(this.flow);
    await this.clear('ob');
    return totals;
  }

  /** Returns the members listed in the OrderBook's status. */
  async members(): Promise<readonly OrderBookMember[]> {
    const book = await this.client.get(OrderBook, { namespace: this.namespace, name: NAME });
    return book?.status?.members ?? [];
  }

  /** Returns the name of the most recently created pod. */
  async newestPod(): Promise<string | undefined> {
    const pods = await Promise.all(this.pods.map((name) => this.client.get(Pod, { namespace: this.namespace, name })));
    const createdMs = (pod: Pod | undefined): number => Date.parse(String(pod?.metadata.creationTimestamp));
    return pods.toSorted((a, b) => createdMs(a) - createdMs(b)).at(-1)?.metadata.name;
  }

  private async termNumber(): Promise<number> {
    return (await leadershipTermOf(this.client, { namespace: this.namespace, name: NAME })).number;
  }
}

function specForRestingOrders(resting: number): Partial<OrderBookSpec> {
  const limits = { ordersPerSecondPerAccount: 1_000_000, maxOrdersPerAccount: RESTING_PER_ACCOUNT, maxPending: 10_000 };
  return { binary: { port: 8090 }, limits: { ...limits, maxOpenOrders: resting + 10_000 } };
}

function leaderOf(count: number, client: KubeClient, namespace: string): Promise<string> {
  const key = { namespace, name: NAME };
  return eventually(`${count} members are ready`, { limitMs: SETTLE_MS, everyMs: 1_000 }, () =>
    leaderWith(count, client, key),
  );
}
