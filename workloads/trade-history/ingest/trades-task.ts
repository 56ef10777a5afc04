import { type Database, saveState } from '../store/database.ts';
import type { AcceptedGaps } from '../store/gaps.ts';
import type { Task } from '../task.ts';
import { AWAITING_EVENTS, appendTrades, type StreamedTrade } from './append.ts';
import type { OpenReader, Reader } from './source.ts';
import { isStop, recordStop, withoutStops } from './stops.ts';

/** Stores the trade stream of an order book that publishes no account events. */
export class TradesTask implements Task {
  readonly name = 'stream';
  readonly idleMs = 250;
  private readonly database: Database;
  private readonly open: OpenReader<StreamedTrade>;
  private readonly accepted: AcceptedGaps;
  private reader: Reader<StreamedTrade> | undefined;
  private delivered = 0;

  constructor(database: Database, open: OpenReader<StreamedTrade>, accepted: AcceptedGaps) {
    this.database = database;
    this.open = open;
    this.accepted = accepted;
  }

  async step(): Promise<boolean> {
    const { database, name } = this;
    try {
      const state = await database.state();
      // A rewind, or a failover of the database, has removed trades.
      if (state.last_trade < this.delivered) await this.close();
      this.reader ??= await this.open(state.last_trade, state);
      const { items, hasMore } = await this.reader.read();
      if (items.length === 0) return hasMore;
      await database.update(async (writer, current) => {
        await appendTrades(writer, current, items, this.accepted);
        const resolved = withoutStops(current, (task) => task === name);
        if (name in current.stops) await saveState(writer, current, resolved);
      });
      this.delivered = items.at(-1)?.row.id ?? 0;
      return hasMore && state.trade_timeline !== AWAITING_EVENTS;
    } catch (error) {
      await this.close();
      if (isStop(error)) await recordStop(database, name, error);
      throw error;
    }
  }

  async close(): Promise<void> {
    const { reader } = this;
    this.reader = undefined;
    this.delivered = 0;
    await reader?.close?.();
  }
}
