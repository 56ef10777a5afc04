import { parseJson, propertiesOf } from '@sluice/contract';
import type { RestoreView } from '../trade-message.ts';

// The messages of the account event stream. docs/order-book/account-events.asyncapi.yaml describes them for consumers.

export const EVENT_TYPES = ['accepted', 'amended', 'triggered', 'filled', 'closed'] as const;
export const TRANSFER_TYPES = ['deposit', 'withdrawal', 'opening'] as const;
export const LIQUIDITIES = ['maker', 'taker', 'auction'] as const;

/** An order as `GET /v1/orders/{id}` returns it, and four more fields. */
export interface EventOrder {
  readonly id: string;
  readonly clientOrderId?: string;
  readonly symbol: string;
  readonly side: 'buy' | 'sell';
  readonly type: string;
  readonly timeInForce: string;
  readonly postOnly: boolean;
  readonly price?: string;
  readonly stopPrice?: string;
  readonly triggered?: boolean;
  readonly displayQuantity?: string;
  readonly selfTrade?: string;
  readonly quantity: string;
  readonly quoteQuantity?: string;
  readonly filled: string;
  readonly status: string;
  readonly reason?: string;
  readonly createdTime: string;
  readonly updatedTime: string;
  /** The value of the fills in the quote asset. Absent if an earlier version filled the order without recording it. */
  readonly filledValue?: string;
  /** In both orders of an OCO pair, the ID of its stop order. */
  readonly pairId?: string;
  /** Set if the order was canceled because the other order of its pair was, and not because that one traded. */
  readonly cancelledWithPair?: true;
  /** Set if the order is filled, but traded less than its `quoteQuantity` for want of opposite orders or of lots. */
  readonly hasQuoteLeft?: true;
}

/** One order's side of a trade. */
export interface EventFill {
  readonly tradeNumber: string;
  readonly tradeSequence: string;
  readonly price: string;
  readonly quantity: string;
  readonly liquidity: (typeof LIQUIDITIES)[number];
  readonly otherOrderId: string;
  /** In a book with balances, the fee that the order paid, in the asset that it received. */
  readonly fee?: string;
  readonly feeAsset?: string;
  /** Present from version 2 of the ledger. */
  readonly settlement?: FillSettlement;
}

/** The balances, including held funds, after each step of a fill. The fills of a trade are settled in their order. */
interface FillSettlement {
  readonly paidAsset: string;
  readonly paidBalance: string;
  /** The balance in `feeAsset`, after the fee. */
  readonly receivedBalance: string;
  /** Present if the fee is not zero. */
  readonly feeAccount?: string;
  readonly feeAccountBalance?: string;
}

export interface AccountEvent {
  readonly type: (typeof EVENT_TYPES)[number];
  /** The sequence number of the command that caused the event. */
  readonly sequence: string;
  /** Counts the events of that command from 0. */
  readonly index: number;
  /** The sequence number of the last restore in place, or "0". */
  readonly timeline: string;
  readonly time: string;
  readonly account: string;
  /** The order after the event. */
  readonly order: EventOrder;
  readonly fill?: EventFill;
}

/** A deposit or withdrawal, or a balance that existed when the ledger was upgraded to version 2. */
export interface TransferEvent extends Pick<AccountEvent, 'sequence' | 'index' | 'timeline' | 'time' | 'account'> {
  readonly type: (typeof TRANSFER_TYPES)[number];
  /** Absent for an opening balance. */
  readonly id?: string;
  readonly asset: string;
  readonly amount: string;
  /** The balance afterward, including held funds. */
  readonly balance: string;
}

export type AnyEvent = AccountEvent | TransferEvent;

export const isOrderEvent = (event: AnyEvent): event is AccountEvent => 'order' in event;
export const isTransferEvent = (event: AnyEvent): event is TransferEvent => !isOrderEvent(event);

/** One message, which holds every event between two positions. Positions have the form of `formatPosition`. */
export interface EventBatch {
  readonly after: string;
  readonly through: string;
  /** Commands that were acknowledged before this time are complete at `through`, or are being published right now. */
  readonly time: string;
  /** The `fingerprintOf` the last of the `events` up to `through`, in this or an earlier message. */
  readonly lastEvent?: string | undefined;
  /** The same for the `transfers`. */
  readonly lastTransfer?: string | undefined;
  readonly lastRestore?: RestoreView | undefined;
  /** All symbols of the order book. Only some messages list them. */
  readonly symbols?: readonly string[] | undefined;
  readonly events: readonly AccountEvent[];
  /** They are apart from `events`, because existing consumers expect an order in each of those. */
  readonly transfers?: readonly TransferEvent[];
}

/** The point after all events of command `sequence`, and after the first `index` events of the next command. */
export interface Position {
  readonly sequence: number;
  readonly index: number;
}

const POSITION = /^\d{1,16}(\+\d{1,10})?$/;

export function formatPosition({ sequence, index }: Position): string {
  return index === 0 ? `${sequence}` : `${sequence}+${index}`;
}

export function parsePosition(text: string): Position {
  const [sequence = 0, index = 0] = text.split('+').map(Number);
  return { sequence, index };
}

export function isBefore(a: Position, b: Position): boolean {
  return a.sequence < b.sequence || (a.sequence === b.sequence && a.index < b.index);
}

/** Returns the position directly before the event. */
export function positionOf({ sequence, index }: AnyEvent): Position {
  return { sequence: Number(sequence) - 1, index };
}

/** Distinguishes an event from one at the same position in another order book, or in this one before a data loss. */
export function fingerprintOf(event: AnyEvent): string {
  const { sequence, index, type, time } = event;
  return `${sequence}/${index}/${type}/${isOrderEvent(event) ? event.order.id : ''}/${time}`;
}

/** Returns the command of the event with this fingerprint, or 0 if there is none. */
export function sequenceOf(fingerprint = '0'): number {
  return Number.parseInt(fingerprint, 10);
}

/** Returns undefined if `text` is not a batch of account events. */
export function parseBatch(text: string): EventBatch | undefined {
  const batch = propertiesOf(parseJson(text)) as unknown as EventBatch;
  const hasPositions = POSITION.test(batch.after) && POSITION.test(batch.through);
  return hasPositions && !Number.isNaN(Date.parse(batch.time)) && Array.isArray(batch.events) ? batch : undefined;
}
