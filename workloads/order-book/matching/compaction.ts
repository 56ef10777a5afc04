import type { Matcher } from './matcher.ts';
import { LINKED, PARTNER, PRICE, REMAINING, SPECIAL, TERMS, WAITING } from './order-records.ts';
import { BUY, SELL } from './queues.ts';

/** Copies all orders of `from` to the empty matcher `to`, with their queue positions. No message may be in progress. */
export function copyOrders(from: Matcher, to: Matcher): void {
  const { words, ids, extras } = from.orders;
  const { orders } = to;
  const linked: number[] = [];
  const copy = (slot: number): number => {
    const copied = orders.add(ids[slot >> 1] as number);
    const terms = words[slot + TERMS] as number;
    orders.words[copied + TERMS] = terms & ~WAITING;
    orders.words[copied + REMAINING] = words[slot + REMAINING] as number;
    if ((terms & SPECIAL) !== 0) {
      orders.reserveExtras();
      orders.extras.set(extras.subarray(slot, slot + 8), copied);
    }
    if ((terms & LINKED) !== 0) linked.push(slot);
    to.reports.countWork(1);
    return copied;
  };
  const at = (slot: number, word: number): number => words[slot + word] as number;
  for (const side of [BUY, SELL] as const) {
    from.queues.each(side, (slot) => to.queues.rest(copy(slot), at(slot, TERMS), at(slot, PRICE), at(slot, REMAINING)));
    from.stops?.each(side, (slot) => to.wait(copy(slot), at(slot, PRICE)));
  }
  from.call.each((slot) => to.call.add(copy(slot), at(slot, TERMS), at(slot, PRICE), at(slot, REMAINING)));
  for (const slot of linked) to.link(ids[slot >> 1] as number, ids[(extras[slot + PARTNER] as number) >> 1] as number);
  const { sequence, lastPrice, lowestPrice, highestPrice, trades } = from;
  Object.assign(to, { sequence, lastPrice, lowestPrice, highestPrice, trades });
}
