import type { Exchange } from '../../../exchange/exchange.ts';
import type { Order } from '../../../exchange/order.ts';
import type { AccountEvent } from '../../../publishing/events/account-event.ts';
import { clientIdOf } from '../client-id.ts';
import { listClientIdOf } from '../list-client-id.ts';
import { binanceName } from '../symbols.ts';

/** Derives the `listStatus` events of one subscription from the events of the two orders of each OCO pair. */
export class ListStatuses {
  private readonly exchange: Exchange;
  /** The pairs of which one order has been reported as closed. */
  private readonly halfClosed = new Set<number>();

  constructor(exchange: Exchange) {
    this.exchange = exchange;
  }

  /** Returns an event if `event` completes a pair or closes its last order. */
  after({ type, account, order, time }: AccountEvent, nowMs: number): object | undefined {
    if (order.pairId === undefined) return undefined;
    const [listId, isStop, timeMs] = [Number(order.pairId), order.pairId === order.id, Date.parse(time)];
    const [stop, limit] = [listId, listId + 1].map((id) => this.exchange.orders.ofAccount(account, id));
    const isDone = type === 'closed' && this.closesLast(listId, isStop ? limit : stop, timeMs);
    if (!isDone && (type !== 'accepted' || isStop)) return undefined;
    const s = binanceName(order.symbol);
    return {
      e: 'listStatus',
      E: nowMs,
      s,
      g: listId,
      c: 'OCO',
      l: isDone ? 'ALL_DONE' : 'EXEC_STARTED',
      L: isDone ? 'ALL_DONE' : 'EXECUTING',
      r: 'NONE',
      C: listClientIdOf(stop ?? { id: listId, clientOrderId: '' }),
      T: timeMs,
      O: [stop, limit].map((leg, index) => ({ s, i: listId + index, c: clientIdOf(leg ?? { id: listId + index }) })),
    };
  }

  private closesLast(listId: number, other: Order | undefined, timeMs: number): boolean {
    if (this.halfClosed.delete(listId)) return true;
    // The other order may have closed before the subscription began.
    if (other === undefined || (other.status !== 'open' && other.updatedMs < timeMs)) return true;
    this.halfClosed.add(listId);
    return false;
  }
}
