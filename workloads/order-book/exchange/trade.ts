import { BUY } from '../matching/book.ts';
import type { Asset, Settlement } from './ledger/asset.ts';

/** A trade as published. Maker and taker are order ids. */
export interface Trade {
  /** A sequence number per symbol, starting at 1. It has gaps only at a restore in place or an unplanned promotion. */
  readonly sequence: number;
  /** The price in ticks, which is the maker's price. */
  readonly price: number;
  /** The quantity in lots. */
  readonly quantity: number;
  readonly makerId: number;
  readonly takerId: number;
  /**
   * The taker's side: 0 for buy, 1 for sell, or 2 for an auction trade, which has no taker and whose `makerId` is the
   * buyer.
   */
  readonly takerSide: number;
  readonly timeMs: number;
  /** In a book with balances, the fee that each order paid, as an amount of the asset that it received. */
  readonly makerFee?: bigint;
  readonly takerFee?: bigint;
}

export interface Fee {
  readonly fee: string;
  readonly feeAsset: string;
}

/** Returns the fee that the order `orderId` paid for one of its trades, or undefined if the trade moved no funds. */
export function feeOf(
  { settlement }: { readonly settlement: Settlement | undefined },
  trade: Trade,
  orderId: number,
): Fee | undefined {
  const isMaker = orderId === trade.makerId;
  const amount = isMaker ? trade.makerFee : trade.takerFee;
  if (settlement === undefined || amount === undefined) return undefined;
  const asset = receivedAsset(settlement, trade, isMaker ? 'maker' : 'taker');
  return { fee: asset.format(amount), feeAsset: asset.name };
}

/** Returns the asset that one side of a trade receives, and in which it pays its fee. */
export function receivedAsset({ base, quote }: Settlement, { takerSide }: Trade, side: 'maker' | 'taker'): Asset {
  const seller = takerSide === BUY ? 'maker' : 'taker';
  return side === seller ? quote : base;
}
