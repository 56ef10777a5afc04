import type { Exchange } from '../../../exchange/exchange.ts';

/** An order as its client saw it. Its ID is the sequence number of its command. */
export interface AcknowledgedOrder {
  readonly id: number;
  readonly clientOrderId: string;
  readonly sentMs: number;
  readonly acknowledgedMs: number;
}

/** A recovery target. `atLeast` requests the newest state, which must include the command with that sequence number. */
export type Request = { readonly toSequence: number } | { readonly toTimeMs: number } | { readonly atLeast: number };

/** A range of commands that the drill made unrestorable. It ends at the snapshot that closed the gap in the backups. */
interface Loss {
  readonly first: number;
  readonly healedSequence: number;
  readonly healedMs: number;
}

/** The client's record of the orders that one order book (`uid`) acknowledged. Restores are checked against it. */
export class OrderRecord {
  readonly uid: string;
  /** The acknowledged orders, sorted by ID. All of them stay open in the order book. */
  readonly orders: AcknowledgedOrder[] = [];
  readonly losses: Loss[] = [];

  constructor(uid: string) {
    this.uid = uid;
  }

  /** Returns how a restored order book differs from the requested recovery target, or undefined if it matches. */
  findMismatch(request: Request, exchange: Exchange): string | undefined {
    const { orders, lastRestore } = exchange;
    const sequence = lastRestore?.toSequence ?? exchange.sequence;
    if ('toSequence' in request && sequence !== request.toSequence) return `it ends with command ${sequence}`;
    if ('atLeast' in request && sequence < request.atLeast) return `it ends with command ${sequence}`;
    const expected = this.orders.filter(({ id }) => id <= sequence);
    if (orders.open !== expected.length) return `it has ${orders.open} orders instead of ${expected.length}`;
    const changed = expected.find(({ id, clientOrderId }) => orders.get(id)?.clientOrderId !== clientOrderId);
    if (changed !== undefined) return `order ${changed.id} differs`;
    if (!('toTimeMs' in request)) return undefined;
    const misplaced = this.orders.find(({ id, sentMs, acknowledgedMs }) =>
      id <= sequence ? sentMs > request.toTimeMs : acknowledgedMs <= request.toTimeMs,
    );
    return misplaced && `order ${misplaced.id} is on the wrong side of the target time`;
  }

  /** Whether a restore may be refused because its recovery target lies in a range that the drill made unrestorable. */
  allowsRefusal(request: Request): boolean {
    return this.losses.some(({ first, healedSequence, healedMs }) => {
      if ('toSequence' in request) return request.toSequence >= first && request.toSequence < healedSequence;
      const beforeMs = this.orders.findLast(({ id }) => id < first)?.sentMs ?? 0;
      return 'toTimeMs' in request && request.toTimeMs >= beforeMs && request.toTimeMs < healedMs;
    });
  }
}
