import { Exchange } from '../../exchange/exchange.ts';
import { decodeExchange, encodeExchange } from '../snapshot.ts';

/** A member's copy of the order book's state, built from the replicated log. */
export class BookCopy {
  exchange = new Exchange();
  private expected: { readonly exchange: Exchange; readonly state: Uint8Array } | undefined;

  /** Replaces the entire state with a snapshot's content. Empty content means the initial state. */
  restore(content: Buffer): void {
    const { expected } = this;
    this.expected = undefined;
    if (expected !== undefined && content.equals(expected.state)) this.exchange = expected.exchange;
    else this.exchange = content.length === 0 ? new Exchange() : decodeExchange(content);
  }

  /**
   * Takes ownership of `exchange` and returns its snapshot. If the next restore has those bytes, it uses `exchange` instead
   * of decoding them.
   */
  prepareImport(exchange: Exchange): Uint8Array {
    exchange.listeners.length = 0;
    this.expected = { exchange, state: encodeExchange(exchange) };
    return this.expected.state;
  }
}
