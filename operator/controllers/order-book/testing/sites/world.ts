import type { Random } from '@sluice/runtime/clock';
import { seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { MemoryTarget } from '../../../../../workloads/order-book/backup/testing/memory-target.ts';
import type { Command } from '../../../../../workloads/order-book/exchange/command.ts';
import { BUY } from '../../../../../workloads/order-book/matching/book.ts';
import type { Environment } from './host.ts';
import { ClientRecord } from './record.ts';
import { Site } from './site.ts';

/** The client tries both sites this often. While a site keeps accepting, it sends fewer orders, which keeps a run short. */
const PROBE_MS = 2_000;
const ORDER_MS = 8_000;

/** Two sites that share a backup target, and a client that sends orders to both. */
export class World implements Environment {
  readonly clock = new VirtualClock();
  readonly random: Random = seededRandom(1);
  readonly target = new MemoryTarget();
  readonly record: ClientRecord = new ClientRecord(this);
  readonly east: Site = new Site(this, 'east', 'eeeeeeee');
  readonly west: Site = new Site(this, 'west', 'ffffffff');
  readonly sites = [this.east, this.west];
  private ids = 0;

  readonly operatorDelayMs: number;

  constructor(operatorDelayMs: number) {
    this.operatorDelayMs = operatorDelayMs;
    this.trade();
  }

  nextId(): string {
    return String(++this.ids);
  }

  other(site: Site): Site {
    return site === this.east ? this.west : this.east;
  }

  /** Advances time until `condition` holds or an assertion fails, and resolves to whether it held within `limitS` seconds. */
  async until(condition: () => boolean, limitS: number): Promise<boolean> {
    for (let waited = 0; waited < limitS && !condition() && this.record.failure === undefined; waited++)
      await this.clock.advance(1_000);
    return condition();
  }

  private trade(): void {
    const terms = { symbol: 'BTC-EUR', side: BUY, type: 'limit', timeInForce: 'IOC', postOnly: false } as const;
    const client = { timeMs: this.clock.now(), account: 'alice', clientOrderId: '' };
    const order: Command = { kind: 'place', ...client, ...terms, price: 100, quantity: 1 };
    for (const site of this.sites) {
      const leader = site.kubelet.members.find(({ accepts }) => accepts);
      const isDue = !this.record.isServing(site) || this.clock.monotonic() % ORDER_MS === 0;
      const log = isDue ? leader?.submit(order) : undefined;
      if (log !== undefined && site.isDown('broker')) site.unpublished++;
      if (log !== undefined) this.record.acknowledged(site, log);
      this.record.probed(site, leader !== undefined);
    }
    this.clock.setTimer(PROBE_MS, () => this.trade());
  }
}
