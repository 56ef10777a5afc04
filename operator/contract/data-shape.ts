/** The settings of an order book that must agree with its stored data, or else its members do not start. */
export interface DataShape {
  readonly symbols: readonly {
    readonly name: string;
    readonly tickSize: string;
    readonly lotSize: string;
    /** Present with `assets`. */
    readonly baseAsset?: string;
    readonly quoteAsset?: string;
  }[];
  /** Present if balances are enabled. */
  readonly assets?: readonly { readonly name: string; readonly decimals: number }[];
}
