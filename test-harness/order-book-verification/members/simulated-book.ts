import { createLogger } from '@sluice/runtime/telemetry';
import type { VirtualClock } from '@sluice/runtime/testing';
import type { Connect } from '../../../workloads/order-book/log/replicated/protocol.ts';
import { ReplicatedStore } from '../../../workloads/order-book/log/replicated/replicated-store.ts';
import { Sequencer } from '../../../workloads/order-book/log/sequencer.ts';

/**
 * Number of commands between snapshots. It is small so that every run takes some snapshots, even though a member waits
 * for ten times as many commands just after a start or a snapshot.
 */
const SNAPSHOT_EVERY = 4;

/** The production store and sequencer of one process, running on a simulated log. */
export interface RunningBook {
  readonly store: ReplicatedStore;
  readonly sequencer: Sequencer;
}

/** One order book process. It can be killed at any time, and restarts with no in-memory state. */
export class SimulatedBook {
  running: RunningBook | undefined;
  private store: ReplicatedStore | undefined;
  private readonly clock: VirtualClock;
  private readonly connect: Connect;

  constructor(clock: VirtualClock, connect: Connect) {
    this.clock = clock;
    this.connect = connect;
  }

  get isStarted(): boolean {
    return this.store !== undefined;
  }

  /** Starts the process without waiting for it, because startup blocks while there is no quorum. */
  start(): void {
    const { clock, connect } = this;
    const log = createLogger('book', 'silent');
    ReplicatedStore.start({
      clock,
      log,
      connect,
      socket: '',
      directory: { path: '', release: () => undefined, abandon: async () => undefined },
      snapshotEvery: SNAPSHOT_EVERY,
      listeners: () => [],
      beforeSnapshot: async () => undefined,
      onStart: (store) => {
        this.store = store;
      },
      former: undefined,
    }).then(
      (store) => this.open(store),
      // The process was killed during startup.
      () => undefined,
    );
  }

  /** Kills the process. Pending requests get no response, or an error with an unknown outcome. */
  async kill(): Promise<void> {
    const { store } = this;
    this.running = this.store = undefined;
    await store?.close();
  }

  private async open(store: ReplicatedStore): Promise<void> {
    if (this.store !== store) return;
    const { exchange, log } = store;
    const onQuiet = (): void => store.snapshotIfDue();
    const sequencer = new Sequencer({ exchange, log, maxPending: 1_000, onQuiet });
    this.running = { store, sequencer };
    await store.open({
      lead: async () => {
        if (!exchange.markets.has('BTC-EUR')) {
          await sequencer.submit({ kind: 'symbol', name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' });
        }
      },
      follow: () => undefined,
      applied: () => sequencer.announce(),
    });
  }
}
