import type { Random } from '@sluice/runtime/clock';
import { seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { MemoryTarget } from '../../../../../workloads/order-book/backup/testing/memory-target.ts';
import type { Command } from '../../../../../workloads/order-book/exchange/command.ts';
import { BUY } from '../../../../../workloads/order-book/matching/book.ts';
import { ClientRecord } from './record.ts';
import { Site } from './site.ts';

const ORDER_MS = 2_000;

/** Two sites that share a backup target, and a client that sends orders to both. */
export class World {
  readonly clock = new VirtualClock();
  readonly random: Random = seededRandom(1);
  readonly target = new MemoryTarget();
  readonly record = new ClientRecord(this);
  readonly east = new Site(this, 'east', 'eeeeeeee');
  readonly west = new Site(this, 'west', 'ffffffff');
  readonly sites = [this.east, this.west];
  private ids = 0;

  constructor() {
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
      const log = site.kubelet.members.find(({ leads }) => leads)?.submit(order);
      if (log !== undefined && site.isDown('broker')) site.unpublished++;
      this.record.ordered(site, log);
    }
    this.clock.setTimer(ORDER_MS, () => this.trade());
  }
}
