import { checkFormat } from './database.ts';
import type { Gap } from './gaps.ts';
import type { Query } from './query.ts';
import { lastFillOf, type Restore, type Rows, type State, type Stop } from './schema.ts';

/** The rows of a table up to ID `last`, which are all before `before_ms`, are in the archive. */
export interface Boundary {
  readonly last: number;
  readonly before_ms: number;
  /** For the orders, the highest order ID among them. */
  readonly last_order_id: number;
}

/** What all shards together have stored. */
export interface Status {
  readonly id: string;
  /** The last command whose events are stored, or undefined before a source of account events has been read. */
  readonly sequence: number | undefined;
  /** Every command that the book acknowledged before this time is stored. */
  readonly asOfMs: number;
  /** The same for trades, which the trade stream can deliver earlier. */
  readonly tradesAsOfMs: number;
  /** The age of `asOfMs` beyond which the source has stalled. */
  readonly maxLagMs: number;
  /** The highest ID of each table up to which no row is still to come. */
  readonly last: Readonly<Record<keyof Rows, number>>;
  readonly lastFillTrade: number;
  readonly restores: readonly Restore[];
  readonly rewinds: number;
  readonly stops: readonly Stop[];
  readonly gaps: readonly Gap[];
  readonly archived: Readonly<Partial<Record<keyof Rows, Boundary>>>;
}

export async function readStatus(query: Query): Promise<Status> {
  const rows = await query<State & Pick<Status, 'gaps' | 'archived'>>(
    `SELECT *, (SELECT coalesce(json_agg(gaps ORDER BY kind, first), '[]') FROM history.gaps) AS gaps,
       (SELECT coalesce(json_object_agg(name, archived), '{}') FROM history.archived) AS archived
     FROM history.state`,
  );
  const { id, restores, rewinds, gaps, archived } = checkFormat(rows);
  const least = (of: (state: State) => number): number => Math.min(...rows.map(of));
  const [sequence, lastFillTrade] = [least((one) => one.last_command ?? -1), least((one) => one.last_fill_trade)];
  return {
    id,
    sequence: sequence < 0 ? undefined : sequence,
    asOfMs: least(({ as_of_ms }) => as_of_ms),
    tradesAsOfMs: least(({ as_of_ms, last_trade_ms }) => Math.max(as_of_ms, last_trade_ms)),
    maxLagMs: Math.max(...rows.map(({ max_lag_ms }) => max_lag_ms)),
    last: {
      trades: least(({ last_trade }) => last_trade),
      fills: lastFillOf(lastFillTrade),
      orders: least(({ last_order }) => last_order),
    },
    lastFillTrade,
    restores,
    rewinds,
    stops: rows.flatMap(({ stops }) => Object.values(stops)),
    gaps,
    archived,
  };
}

/** Returns the sequence number of the last restore in place, or "0". */
export function timelineOf({ restores }: Status): string {
  return `${restores.at(-1)?.sequence ?? 0}`;
}

/** After a data loss the book issues sequence numbers again, so those of a stalled history prove nothing. */
export function hasReached(
  { sequence = -1, asOfMs, maxLagMs, stops }: Status,
  command: number,
  nowMs: number,
): boolean {
  return sequence >= command && stops.length === 0 && nowMs - asOfMs <= maxLagMs;
}
