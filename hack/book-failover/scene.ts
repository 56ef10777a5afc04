import { OrderBook, type OrderBookMember, type OrderBookSpec } from '@sluice/api';
import { eventually, type KubeClient, Pod } from '@sluice/runtime';
import { loadImages } from '../cluster/env.ts';
import { Ground, type GroundParts } from '../deploy/ground.ts';
import { linesOver, longestSilence, moreAnswers } from '../deploy/silence.ts';
import { buildImages } from '../images/build.ts';
import { during } from '../screen/screen.ts';
import { applyBook, leaderWith, turnOf } from './book.ts';
import { type OrderFlow, startOrderFlow, USUAL_RATE } from './order-flow.ts';
import { RESTING_PER_ACCOUNT } from './resting.ts';
import type { Verdict } from './verdict.ts';

const NAME = 'spot';
const SETTLE_MS = 600_000;

/** What a client saw of something that happened to the book. */
export interface Seen {
  /** Longest time without an answer. */
  readonly silenceMs: number;
  /** Longest answer of the DNS of the cluster meanwhile, which nothing happened to. */
  readonly controlMs: number;
  readonly hasNewLeader: boolean;
}

/** What the client found in the end. */
export interface Ledger extends Verdict {
  readonly acknowledged: number;
  /** Answers with an error; each request was sent again. */
  readonly rejected: number;
}

/** Ends the program with 1 when something that the client was told is not so. */
export function judge({ lost, doubled, staleAcks, staleReads }: Ledger): void {
  process.exitCode = lost + doubled + staleAcks + staleReads === 0 ? 0 : 1;
}

/** A book with several members in a namespace of its own on the kind cluster, and a client in the cluster that trades all the time. */
export class Scene extends Ground {
  readonly pods: readonly string[];
  private readonly spec: Partial<OrderBookSpec>;
  private readonly flow: OrderFlow;

  private constructor(parts: GroundParts, pods: readonly string[], spec: Partial<OrderBookSpec>, flow: OrderFlow) {
    super(parts);
    this.pods = pods;
    this.spec = spec;
    this.flow = flow;
  }

  /** `resting`: orders that stay open all the time. `rate`: further ones per second. */
  static async prepare(namespace: string, { members = 3, resting = 0, rate = USUAL_RATE } = {}): Promise<Scene> {
    const parts = await Ground.parts(namespace);
    const { screen, client, kubectl } = parts;
    return during(screen, 'book and orders', async () => {
      const spec = { replicas: members, cpu: '250m', ...(resting > 0 && roomFor(resting)) };
      await applyBook(client, { namespace, name: NAME }, spec);
      const { 'node-app': image } = await buildImages(['node-app'], { report: () => undefined });
      await loadImages([image]);
      await leaderOf(members, client, namespace);
      const pods = Array.from({ length: members }, (_, ordinal) => `${NAME}-${ordinal}`);
      const flow = await startOrderFlow(client, kubectl, { namespace, book: NAME, image, resting, rate });
      const scene = new Scene(parts, pods, spec, flow);
      await moreAnswers(flow, 100);
      return scene;
    });
  }

  change(spec: Partial<OrderBookSpec>): Promise<void> {
    return applyBook(this.client, { namespace: this.namespace, name: NAME }, { ...this.spec, ...spec });
  }

  /** Resolves to the leader when so many members serve with the newest spec. */
  settled(members = this.pods.length): Promise<string> {
    return leaderOf(members, this.client, this.namespace);
  }

  /** Resolves to what the client saw from the beginning of `event` until a second after it had more answers again. */
  async watch(event: () => Promise<void>): Promise<Seen> {
    const before = await this.turn();
    const lines = await linesOver(this.flow, event);
    const controlMs = Math.max(...lines.map((line) => line.controlMs));
    return { silenceMs: longestSilence(lines), controlMs, hasNewLeader: (await this.turn()) !== before };
  }

  /** Looks for every order that was answered, and removes the book. */
  async end(): Promise<Ledger> {
    await this.flow.end();
    const { answers, rejected, verdict } = await eventually(
      'the verdict of the client',
      { limitMs: SETTLE_MS, everyMs: 2_000 },
      async () => {
        const last = (await this.flow.lines()).at(-1);
        return last?.verdict === undefined ? undefined : { ...last, verdict: last.verdict };
      },
    );
    await this.clear('ob');
    return { acknowledged: answers, rejected, ...verdict };
  }

  /** What the operator says of the members. */
  async members(): Promise<readonly OrderBookMember[]> {
    const book = await this.client.get(OrderBook, { namespace: this.namespace, name: NAME });
    return book?.status?.members ?? [];
  }

  /** The pod that was made last. */
  async youngest(): Promise<string | undefined> {
    const pods = await Promise.all(this.pods.map((name) => this.client.get(Pod, { namespace: this.namespace, name })));
    const madeMs = (pod: Pod | undefined): number => Date.parse(String(pod?.metadata.creationTimestamp));
    return pods.toSorted((a, b) => madeMs(a) - madeMs(b)).at(-1)?.metadata.name;
  }

  private async turn(): Promise<number> {
    return (await turnOf(this.client, { namespace: this.namespace, name: NAME })).number;
  }
}

function roomFor(resting: number): Partial<OrderBookSpec> {
  const limits = { ordersPerSecondPerAccount: 1_000_000, maxOrdersPerAccount: RESTING_PER_ACCOUNT, maxPending: 10_000 };
  return { binary: { port: 8090 }, limits: { ...limits, maxOpenOrders: resting + 10_000 } };
}

function leaderOf(count: number, client: KubeClient, namespace: string): Promise<string> {
  const key = { namespace, name: NAME };
  return eventually(`${count} members serve`, { limitMs: SETTLE_MS, everyMs: 1_000 }, () =>
    leaderWith(count, client, key),
  );
}
