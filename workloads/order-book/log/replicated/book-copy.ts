import { Exchange } from '../../exchange/exchange.ts';
import type { Frame } from '../journal/frame.ts';
import { applyFrame } from '../replay.ts';
import { decodeExchange, encodeExchange } from '../snapshot.ts';

/** A member's copy of the order book's state, built from the replicated log. */
export class BookCopy {
  exchange = new Exchange();
  private expected: { readonly exchange: Exchange; readonly state: Uint8Array } | undefined;

  apply(frame: Frame): void {
    applyFrame(this.exchange, frame);
  }

  /** Replaces the entire state with a snapshot's content. Empty content means the initial state. */
  async restore(content: AsyncIterable<Uint8Array>): Promise<void> {
    const bytes = Buffer.concat(await Array.fromAsync(content));
    const { expected } = this;
    this.expected = undefined;
    if (expected !== undefined && bytes.equals(expected.state)) this.exchange = expected.exchange;
    else this.exchange = bytes.length === 0 ? new Exchange() : decodeExchange(bytes);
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
