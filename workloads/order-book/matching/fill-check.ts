import { DepthIndex } from './depth-index.ts';
import { NO_ASK } from './ladder.ts';
import { NEXT, type OrderRecords, OWNER_SHIFT, TERMS } from './order-records.ts';
import { BUY, type Queues, SELL, type Side } from './queues.ts';
import type { Reports } from './reports.ts';

/** A scan of this many orders costs about as much as a query of the index. */
const SHORT_SCAN = 32;
/** Building the index costs about as much as this many scans of the whole book. */
const SCANS_PER_BUILD = 2;

/**
 * Decides whether a fill-or-kill order can be filled. It scans the book until long scans have cost as much as building
 * a DepthIndex, so that only the books that need the index pay for its upkeep.
 */
export class FillCheck {
  private readonly queues: Queues;
  private readonly orders: OrderRecords;
  private readonly reports: Reports;
  /** The orders that long scans have visited since the index was last discarded. */
  private scanned = 0;

  constructor(queues: Queues, orders: OrderRecords, reports: Reports) {
    this.reports = reports;
    this.queues = queues;
    this.orders = orders;
  }

  /**
   * Whether the orders on `side` up to `limit` have `quantity` lots, not counting those of the owner `own`. A price level
   * with an order of `own` ends the count, unless self-trade prevention `passesOver` that order by canceling it.
   */
  isFillable(side: Side, limit: number, quantity: number, own: number, passesOver: boolean): boolean {
    const { queues } = this;
    if (queues.index?.isBloated === true) queues.index = undefined;
    if (this.scanned > SCANS_PER_BUILD * this.orders.count) this.buildIndex();
    if (queues.index === undefined) return this.scan(side, limit, quantity, own, passesOver);
    return queues.index.available(side, limit, own, passesOver) >= quantity;
  }

  private buildIndex(): void {
    const index = new DepthIndex(this.orders, this.reports);
    for (const side of [BUY, SELL] as const) this.queues.each(side, (slot) => index.touch(slot, true));
    this.queues.index = index;
    this.scanned = 0;
  }

  private scan(side: Side, limit: number, quantity: number, own: number, passesOver: boolean): boolean {
    const { queues, orders } = this;
    const { words } = orders;
    let missing = quantity;
    let visited = 0;
    let price = side === BUY ? queues.bid : queues.ask;
    while (missing > 0 && price !== 0 && price !== NO_ASK && (side === BUY ? price >= limit : price <= limit)) {
      for (let slot = queues.headAt(price); slot !== 0; slot = words[slot + NEXT] as number) {
        if (++visited > SHORT_SCAN) this.scanned++;
        this.reports.countWork(1);
        if ((words[slot + TERMS] as number) >> OWNER_SHIFT !== own) missing -= orders.open(slot);
        else if (!passesOver) return false;
      }
      price = side === BUY ? queues.ladder.below(price) : queues.ladder.above(price);
    }
    return missing <= 0;
  }
}
