import type { Balance, Transfer } from './accounts.ts';
import type { Order } from './orders.ts';

// The wire types of the private stream. Later versions may add message types, which a program should ignore.

export interface StreamOptions {
  /** The `position` of the last message that was processed. Without it, the stream starts with a snapshot. */
  readonly after?: string | undefined;
  /** Makes the order book cancel the account's open orders when its last such connection ends. */
  readonly cancelOnDisconnect?: boolean;
  /** Ends the stream. */
  readonly signal?: AbortSignal;
}

export interface StreamFill {
  readonly id: string;
  readonly sequence: string;
  readonly price: string;
  readonly quantity: string;
  readonly liquidity: 'maker' | 'taker' | 'auction';
  readonly fee?: string;
  readonly feeAsset?: string;
}

export type StreamMessage = { readonly position: string } & (
  | { readonly type: 'snapshot'; readonly orders: readonly Order[]; readonly balances: readonly Balance[] }
  | { readonly type: 'resumed' }
  | { readonly type: 'heartbeat'; readonly time: string }
  | { readonly type: 'balances'; readonly balances: readonly Balance[] }
  | {
      readonly type: 'transfer';
      readonly time: string;
      readonly transfer: Pick<Transfer, 'id' | 'type' | 'asset' | 'amount'>;
    }
  | {
      readonly type: 'accepted' | 'amended' | 'triggered' | 'closed';
      readonly time: string;
      readonly order: Omit<Order, 'remaining'>;
    }
  | {
      readonly type: 'filled';
      readonly time: string;
      readonly order: Omit<Order, 'remaining'>;
      readonly fill: StreamFill;
    }
);
