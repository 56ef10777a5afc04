import { HOME } from '@sluice/contract';
import { createLogger } from '@sluice/runtime/telemetry';
import { seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { Allocator, type Ordering } from '../core/allocator.ts';
import { emptyRecord } from '../core/record.ts';
import { highestMarks, type Marks, valuesOf } from '../core/value.ts';
import { Dispenser } from '../gateway/dispenser.ts';
import { Driver } from '../ledger/driver.ts';
import { type ExternalLedgerStore, LedgerConflict } from '../ledger/ledger.ts';
import { type HomeLedger, MovableLedger } from '../ledger/movable-ledger.ts';
import { runReportLoop } from '../ledger/report-loop.ts';
import type { ReplicaReport } from '../ledger/witness.ts';
import { ReplicaLeases } from './faulty-stores.ts';
import { SimulatedStore } from './simulated-store.ts';
import type { SimulatedResponse } from './simulation.ts';

const counter = { name: 'default', start: 1n, step: 1n };
const LEASE_MS = 2_000;
const TIMEOUT_MS = 700;
export const PLACE = 'Postgres/logins/ledgers';

/**
 * An in-memory store. Each process accesses it through its own view, which stops working when the process is killed.
 */
interface Document {
  readonly store: SimulatedStore;
  /** Whether the store is unreachable, so that calls to it get no response. */
  isCut: boolean;
}

/**
 * The point at which a process crashes: before or after a write takes effect. Writes are counted from 1 across all
 * processes.
 */
export interface CrashPoint {
  readonly write: number;
  readonly after: boolean;
}

/** Simulates three replicas with the real driver and a migrating ledger, in virtual time. */
export class MigrationSimulation {
  readonly clock = new VirtualClock();
  readonly answers: SimulatedResponse[] = [];
  readonly home: Document = { store: new SimulatedStore(), isCut: false };
  readonly away: Document = { store: new SimulatedStore(), isCut: false };
  /** The latest report from each replica. */
  readonly reports = new Map<string, ReplicaReport>();
  destination = HOME;
  private readonly random: () => number;
  private readonly ordering: Ordering;
  private readonly leases = new ReplicaLeases();
  private readonly replicas: Replica[];
  private crash: CrashPoint | undefined;
  private writes = 0;
  private nonce = 0;

  constructor(ordering: Ordering, seed: number) {
    this.random = seededRandom(seed);
    this.ordering = ordering;
    this.home.store.make(emptyRecord([counter], LEASE_MS));
    this.replicas = [0, 1, 2].map((index) => new Replica(this, index));
    for (const replica of this.replicas) replica.start();
    const sendRequest = (): void => {
      this.replicas[Math.floor(this.random() * this.replicas.length)]?.sendRequest();
      this.clock.setTimer(2 + this.random() * 8, sendRequest);
    };
    sendRequest();
  }

  /** Resets the write count and schedules a crash at `point`. */
  crashAt(point: CrashPoint): void {
    this.writes = 0;
    this.crash = point;
  }

  kill(index: number): void {
    this.replicas[index]?.kill();
  }

  /** The store in which the ledger is open, or undefined during a migration. */
  get place(): 'home' | 'away' | undefined {
    const moves = (document: Document): number => document.store.read()?.record.moves ?? 0;
    const [newest, name] =
      this.away.store.read() !== undefined && moves(this.away) > moves(this.home)
        ? [this.away, 'away' as const]
        : [this.home, 'home' as const];
    return newest.store.read()?.record.successor === undefined ? name : undefined;
  }

  /** Creates a replica's components, connected to the simulated stores. */
  partsOf(replica: Replica) {
    const { clock } = this;
    const log = createLogger('test', 'silent');
    const away: ExternalLedgerStore = this.view(this.away, replica);
    const homeView = this.view(this.home, replica);
    const home: HomeLedger = {
      ...homeView,
      read: async () => {
        const found = await homeView.read(new AbortController().signal);
        return found && { ...found, destination: this.destination };
      },
      readFloor: async () => {
        await this.travel(replica, this.home);
        return this.leases.floor;
      },
    };
    const witness = {
      write: async () => undefined,
      claim: async (marks: Marks) => {
        await this.travel(replica, this.home);
        const inherited = this.leases.raise(replica.name, marks);
        await this.travel(replica, this.home);
        return highestMarks(inherited, this.leases.highestExcept(replica.name));
      },
      report: async (refusalReason: ReplicaReport) => void this.reports.set(replica.name, refusalReason),
    };
    const allocator = new Allocator({
      ordering: this.ordering,
      identity: { pod: replica.name, podUid: replica.name, processNonce: String(replica.incarnation) },
      counters: [counter],
      leaseMs: LEASE_MS,
      pool: { horizonSeconds: 0.5, smallestBlock: 5, largestBlock: 40 },
      newNonce: () => {
        this.nonce += 1;
        return String(this.nonce);
      },
    });
    const ledger = new MovableLedger({ clock, home, away, place: PLACE });
    const driver = new Driver({
      ...{ clock, log, allocator, ledger, witness, timeoutMs: TIMEOUT_MS },
      onChange: () => dispenser.changed(),
    });
    const dispenser = new Dispenser({ clock, local: driver, timeoutMs: 3_000, maxWaiting: 1_000 });
    return { allocator, driver, dispenser, ledger, witness, random: this.random };
  }

  private view(document: Document, replica: Replica): ExternalLedgerStore {
    /** Simulates a write. `change` performs it, and returns undefined for a conflict. */
    const write = async <T>(change: () => T | undefined): Promise<T> => {
      await this.travel(replica, document);
      this.writes += 1;
      const isLast = this.crash?.write === this.writes;
      if (isLast && this.crash?.after === false) await replica.kill();
      const result = change();
      if (result === undefined) throw new LedgerConflict('the ledger has changed');
      if (isLast) await replica.kill();
      await this.travel(replica, document);
      return result;
    };
    return {
      read: async () => {
        await this.travel(replica, document);
        const snapshot = document.store.read();
        await this.travel(replica, document);
        return snapshot;
      },
      make: async (record) => {
        await write(() => document.store.make(record) || undefined);
      },
      write: (record, over) => write(() => document.store.write(record, over)),
      close: async () => undefined,
    };
  }

  /** Simulates one-way latency of a few ms. Never resolves if the process was killed or the store is unreachable. */
  private travel(replica: Replica, document: Document): Promise<void> {
    const { incarnation } = replica;
    return new Promise((resolve) => {
      this.clock.setTimer(0.2 + this.random() * 4, () => {
        if (replica.incarnation === incarnation && replica.isAlive && !document.isCut) resolve();
      });
    });
  }
}

class Replica {
  readonly name: string;
  incarnation = 0;
  isAlive = false;
  private readonly simulation: MigrationSimulation;
  private parts: ReturnType<MigrationSimulation['partsOf']> | undefined;
  private over = new AbortController();

  constructor(simulation: MigrationSimulation, index: number) {
    this.simulation = simulation;
    this.name = `numbers-${index}`;
  }

  start(): void {
    this.incarnation += 1;
    this.isAlive = true;
    this.over = new AbortController();
    const parts = this.simulation.partsOf(this);
    this.parts = parts;
    const { clock } = this.simulation;
    const { allocator, driver, ledger, witness, random } = parts;
    const source = { view: () => allocator.view(driver.now()), storeError: undefined };
    void runReportLoop({ clock, random, ledger, witness, source }, this.over.signal);
    driver.advance();
  }

  /**
   * Simulates SIGKILL, followed by a restart in the same pod. The promise never resolves, so code that awaits it stops
   * there.
   */
  kill(): Promise<never> {
    if (this.isAlive) {
      this.isAlive = false;
      this.over.abort();
      this.parts?.driver.halt();
      this.parts = undefined;
      this.simulation.clock.setTimer(800, () => this.start());
    }
    return new Promise(() => undefined);
  }

  sendRequest(): void {
    const { parts, incarnation } = this;
    const { clock, answers } = this.simulation;
    const start = clock.monotonic();
    parts?.dispenser.nextLocal(counter.name, 1).then(
      (grant) => {
        if (grant === undefined || incarnation !== this.incarnation || !this.isAlive) return;
        const { epoch } = grant;
        const end = clock.monotonic();
        for (const value of valuesOf(grant.ranges, counter.step)) {
          answers.push({ value, epoch, start, end, by: `${this.name} ${incarnation}` });
        }
      },
      () => undefined,
    );
  }
}
