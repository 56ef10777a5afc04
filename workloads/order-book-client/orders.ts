// What a Sluice order book says, as it says it: amounts are decimal text, ids are text, times are RFC 3339.

export interface NewOrder {
  readonly symbol: string;
  readonly side: 'buy' | 'sell';
  /** Default `limit`. */
  readonly type?: 'limit' | 'market';
  /** Of a limit order, such as `101.25`. */
  readonly price?: string;
  readonly quantity: string;
  readonly timeInForce?: 'GTC' | 'IOC' | 'FOK' | 'GTD' | 'DAY';
  readonly postOnly?: boolean;
  readonly stopPrice?: string;
  readonly displayQuantity?: string;
  readonly selfTrade?: 'allow' | 'cancelNewest' | 'cancelOldest' | 'cancelBoth' | 'decrement';
  readonly expiresTime?: string;
  readonly linkedTo?: string;
  /** 1 to 64 visible ASCII characters. The book places one order for each. Default: a new one. */
  readonly clientOrderId?: string | undefined;
}

export interface Order {
  readonly id: string;
  readonly clientOrderId?: string;
  readonly symbol: string;
  readonly side: 'buy' | 'sell';
  readonly type: 'limit' | 'market';
  readonly price?: string;
  readonly quantity: string;
  readonly filled: string;
  readonly remaining: string;
  readonly status: 'open' | 'filled' | 'cancelled' | 'rejected';
  /** Why it was cancelled or rejected. */
  readonly reason?: string;
  readonly createdTime: string;
  readonly updatedTime: string;
}

export interface Trade {
  readonly id: string;
  readonly sequence: string;
  readonly price: string;
  readonly quantity: string;
  readonly takerSide: 'buy' | 'sell' | 'none';
  readonly time: string;
}

/** An order with the trades that the request led to. */
export interface AcceptedOrder extends Order {
  /** When the order was placed by an earlier attempt: its trades so far, as far as the book retains them. */
  readonly fills: readonly Trade[];
  /**
   * Totals of the trades that are missing from `fills`, because the book retains only the latest 1,000 of a symbol. The published trade
   * stream has them, under the ID of the order. `value` is the sum of price × quantity.
   */
  readonly omittedFills?: { readonly quantity: string; readonly value?: string };
}

export interface Depth {
  readonly symbol: string;
  readonly sequence: string;
  /** Price and quantity, the best first. */
  readonly bids: readonly (readonly [price: string, quantity: string])[];
  readonly asks: readonly (readonly [price: string, quantity: string])[];
}
