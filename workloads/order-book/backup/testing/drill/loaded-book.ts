import { type Clock, pause, systemClock } from '@sluice/runtime/clock';
import { leaderAmong, type Pods, place, startPods } from '../../../members/testing/pods.ts';
import type { LeaderLease } from '../../../service/leader-lease.ts';
import { prepareBackups } from '../backup-pod.ts';
import { OrderRecord } from './ledger.ts';

const ORDER_PAUSE_MS = 25;

/** A real order book with its replicated log, and a client that keeps placing orders over REST. */
export class LoadedBook {
  readonly pods: Pods;
  readonly ledger: OrderRecord;
  private readonly leases: readonly LeaderLease[];
  private readonly load: Promise<void>;
  private inFlight: Promise<unknown> = Promise.resolve();
  private isRunning = true;

  private constructor(pods: Pods, uid: string, clock: Clock) {
    this.pods = pods;
    this.ledger = new OrderRecord(uid);
    this.leases = prepareBackups(pods, clock);
    this.load = this.placeOrders();
  }

  /** `clock` paces the renewals of the leader's Lease. */
  static async start(uid: string, clock: Clock): Promise<LoadedBook> {
    return new LoadedBook(await startPods(1), uid, clock);
  }

  /** Resolves when the client's record of acknowledged orders includes every order that was sent before the call. */
  async settled(): Promise<void> {
    await this.inFlight;
  }

  async stop(): Promise<void> {
    this.isRunning = false;
    await this.load;
    for (const lease of this.leases) await lease.stop();
    for (const member of this.pods.members) await member.stop();
  }

  private async placeOrders(): Promise<void> {
    const member = leaderAmong(this.pods.members);
    const { orders, uid } = this.ledger;
    while (this.isRunning) {
      const [clientOrderId, sentMs] = [`${uid}-${orders.length}`, Date.now()];
      this.inFlight = place(member, clientOrderId).then((id) => {
        if (!/^\d+$/.test(id ?? '')) throw new Error(`The book rejected order ${clientOrderId}: ${id}`);
        orders.push({ id: Number(id), clientOrderId, sentMs, acknowledgedMs: Date.now() });
      });
      await this.inFlight;
      await pause(systemClock, ORDER_PAUSE_MS);
    }
  }
}
