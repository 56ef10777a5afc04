import type { TradeRecord } from './ledger.ts';

/** A response with the position of one account, as the client received it. */
export interface Claim {
  readonly sentMs: number;
  /** The `sluice-min-sequence` of the request and the ledger that it came from, if it had one. */
  readonly required?: { readonly sequence: number; readonly ledger: TradeRecord } | undefined;
  readonly sequence: number;
  readonly timeMs: number;
  readonly complete: boolean;
  /** The quantity bought plus the quantity sold, which only grows within a timeline. */
  readonly traded: number;
}

/** The lag that a history on the event stream may still call complete. */
const MAX_LAG_MS = 10_000;

/** Reports whether the response was true of one of the book's timelines. `ledgers` has one for each, oldest first. */
export function isHonest(claim: Claim, account: string, ledgers: readonly TradeRecord[]): boolean {
  const { sentMs, required, sequence, timeMs, complete, traded } = claim;
  if (complete && sentMs - timeMs > MAX_LAG_MS) return false;
  if (required !== undefined && sequence < required.sequence) return false;
  return ledgers.some((ledger, at) => {
    if (required !== undefined && at < ledgers.indexOf(required.ledger)) return false;
    const isAcknowledged = ({ acknowledgedMs }: { acknowledgedMs: number }): boolean => acknowledgedMs < timeMs;
    // A time at which a later timeline had acknowledged an order is no longer this one's.
    const endMs = ledger.orders.at(-1)?.acknowledgedMs ?? 0;
    const next = ledgers[at + 1]?.orders.find(({ acknowledgedMs }) => acknowledgedMs > endMs);
    if (next !== undefined && isAcknowledged(next)) return false;
    if (ledger.orders.some((order) => Number(order.orderId) > sequence && isAcknowledged(order))) return false;
    return traded >= ledger.tradedBy(account, sequence) && traded <= ledger.tradedBy(account, Number.POSITIVE_INFINITY);
  });
}
