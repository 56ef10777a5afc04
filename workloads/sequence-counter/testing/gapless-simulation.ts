import { REVISION_MARK } from '@sluice/contract';
import { createLogger } from '@sluice/runtime/telemetry';
import { seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { emptyRecord } from '../core/record.ts';
import { LedgerRefused, type LedgerSnapshot } from '../core/regression-check.ts';
import { GaplessNumbers } from '../gapless/gapless-numbers.ts';
import type { Decision, NumberEntry, NumberRegister } from '../gapless/register.ts';
import type { Observation } from './load/checkers.ts';
import { SimulatedStore } from './simulated-store.ts';

const counter = { name: 'default', start: 1n, step: 1n };

/** What a standby contained at a time. */
interface Backup {
  readonly at: number;
  readonly ledger: LedgerSnapshot | undefined;
  readonly made: readonly NumberEntry[];
}

export interface KeyedObservation extends Observation {
  readonly key: string;
}

/** Simulates three replicas, one database, and clients that retry until they succeed, in virtual time. */
export class GaplessSimulation {
  readonly clock = new VirtualClock();
  readonly answers: KeyedObservation[] = [];
  /** The error codes of rejected requests. */
  readonly rejected = new Set<string>();
  /** The number of requests that have not been answered yet. */
  open = 0;
  /** The fraction of database responses that are lost. */
  loss = 0;
  isCut = false;
  /** Whether to simulate that the ledger Lease was restored from a backup. */
  isRestored = false;
  private readonly random: () => number;
  private readonly replicas: { numbers: GaplessNumbers; isAlive: boolean }[] = [];
  private readonly witnessed = new Map<string, bigint>();
  private readonly history: Backup[] = [];
  private readonly store = new SimulatedStore();
  private made: readonly NumberEntry[] = [];
  private server = 1;
  private requestCount = 0;
  private isOver = false;

  constructor(seed: number) {
    this.random = seededRandom(seed);
    this.store.make(emptyRecord([counter], 0));
    for (const index of [0, 1, 2]) this.start(index);
    const sendRequest = (): void => {
      if (this.isOver) return;
      void this.request();
      this.clock.setTimer(2 + this.random() * 20, sendRequest);
    };
    sendRequest();
  }

  /** Simulates SIGKILL of a replica, followed by a restart after a short delay. */
  kill(index: number): void {
    const replica = this.replicas[index];
    if (replica?.isAlive !== true) return;
    replica.isAlive = false;
    this.clock.setTimer(500, () => this.start(index));
  }

  /** Fails over to another database server, which lacks the writes of the last `lostMs`. */
  failOver(lostMs: number): void {
    this.server += 1;
    const until = this.clock.monotonic() - lostMs;
    const standby = this.history.findLast(({ at }) => at <= until);
    if (lostMs === 0 || standby === undefined) return;
    this.store.restore(standby.ledger);
    this.made = standby.made;
  }

  /** Simulates a user who advances the ledger far beyond all issued numbers. */
  advanceLedger(): void {
    const marks = new Map([counter.name, REVISION_MARK].map((name) => [name, { high: 1_000_000n }]));
    const ledger = this.store.read();
    if (ledger !== undefined)
      this.store.write({ ...ledger.record, epoch: ledger.record.epoch + 1_000n, marks }, ledger);
  }

  /** Stops sending new requests. Resolves when all are answered, or after a minute of virtual time. */
  async finish(): Promise<void> {
    this.isOver = true;
    for (let second = 0; second < 60 && this.open > 0; second++) await this.clock.advance(1_000);
  }

  private start(index: number): void {
    const replica = { isAlive: true } as { numbers: GaplessNumbers; isAlive: boolean };
    const travel = (): Promise<void> => this.travel(() => replica.isAlive);
    const register: NumberRegister = {
      transact: async (requests, decide) => {
        await travel();
        if (this.isCut) throw new Error('no connection');
        const ledger = this.store.read();
        const entries = this.made.filter(({ key }) =>
          requests.some((request) => request.kind === 'take' && request.key === key),
        );
        const decision = decide({
          record: ledger?.record,
          origin: String(this.server),
          now: new Date(0),
          storesResponses: true,
          entries,
          series: new Map(),
        });
        if (ledger !== undefined) this.write(ledger, decision);
        if (this.random() < this.loss) throw new Error('connection reset');
        await travel();
        return decision.result;
      },
      listNumbers: async () => [],
      listSeries: async () => [],
      close: async () => undefined,
    };
    const witness = {
      write: async (marks: ReadonlyMap<string, bigint>) => {
        await travel();
        for (const [name, high] of marks) {
          if (high > (this.witnessed.get(name) ?? 0n)) this.witnessed.set(name, high);
        }
      },
    };
    const readFloor = async () => {
      await travel();
      if (this.isRestored) throw new LedgerRefused('the ledger was restored from a backup');
      return { highWater: new Map(), witnessed: new Map(this.witnessed) };
    };
    const log = createLogger('test', 'silent');
    replica.numbers = new GaplessNumbers({
      ...{ clock: this.clock, log, counters: [counter], register, readFloor, witness },
      ...{ timeoutMs: 5_000, maxWaiting: 20_000 },
    });
    this.replicas[index] = replica;
    replica.numbers.start();
  }

  private write(over: LedgerSnapshot, { changes: write }: Decision<unknown>): void {
    if (write === undefined) return;
    this.store.write(write.record, over);
    this.made = [...this.made, ...write.inserted];
    this.history.push({ at: this.clock.monotonic(), ledger: this.store.backUp(), made: this.made });
  }

  private async request(): Promise<void> {
    this.requestCount += 1;
    const key = String(this.requestCount);
    const { clock } = this;
    const start = clock.monotonic();
    this.open += 1;
    for (;;) {
      const replica = this.replicas[Math.floor(this.random() * this.replicas.length)];
      try {
        const grant = await replica?.numbers.submit({
          kind: 'take',
          subject: '',
          key,
          counter: counter.name,
          count: 1,
        });
        const [range] = grant?.ranges ?? [];
        // A response from a killed process never reaches the client.
        if (range === undefined || replica?.isAlive !== true) throw new Error('no answer');
        this.answers.push({ key, value: range.first, start, end: clock.monotonic() });
        this.open -= 1;
        return;
      } catch (error) {
        this.rejected.add((error as { code?: string }).code ?? '');
        await new Promise<void>((resolve) => clock.setTimer(50, resolve));
      }
    }
  }

  /** Simulates one-way network latency. Never resolves for a killed process. */
  private travel(isAlive: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      this.clock.setTimer(0.2 + this.random() * 4, () => {
        if (isAlive()) resolve();
      });
    });
  }
}
