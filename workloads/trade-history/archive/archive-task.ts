import { CodedError } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { Target } from '../../order-book/backup/target.ts';
import { historyErrors } from '../errors.ts';
import { DAY_MS } from '../store/candles.ts';
import { type Database, insert, type Query } from '../store/database.ts';
import { lastFillOf, type Rows, type State } from '../store/schema.ts';
import type { Task } from '../task.ts';
import { encodeParquet, holdsRows, type Row } from './parquet.ts';

export interface ArchiveOptions {
  readonly database: Database;
  readonly target: Target;
  readonly clock: Clock;
  readonly log: Logger;
  readonly afterDays: number;
}

/** Consecutive rows of one table and one UTC day. */
interface Part {
  readonly name: keyof Rows;
  readonly first: number;
  readonly last: number;
  readonly day: string;
}

const ROWS_PER_FILE = 25_000;

/** Moves old rows to Parquet files. */
export class ArchiveTask implements Task {
  readonly name = 'archive';
  readonly idleMs = 60_000;
  private readonly options: ArchiveOptions;

  constructor(options: ArchiveOptions) {
    this.options = options;
  }

  async step(): Promise<boolean> {
    const { database } = this.options;
    const { id } = await database.state();
    let hasMoved = false;
    for (const name of ['trades', 'fills', 'orders'] as const) {
      const part = await database.update((query, state) => this.claim(query, state, name));
      if (part === undefined) continue;
      await this.move(part, id);
      hasMoved = true;
    }
    return hasMoved;
  }

  /** Records the range before its file is written, so that a retry or a second process writes the same file. */
  private async claim(query: Query, state: State, name: keyof Rows): Promise<Part | undefined> {
    const [claimed] = await query<Part>('SELECT * FROM history.archiving WHERE name = $1', name);
    if (claimed !== undefined) return claimed;
    const { clock, afterDays } = this.options;
    const oldest = (limit: number): Promise<{ id: number; day: number }[]> =>
      query(
        `SELECT id, time_ms / ${DAY_MS} AS day FROM history.${name} WHERE id <= $1 ORDER BY id LIMIT $2`,
        lastArchivable(state)[name],
        limit,
      );
    const [first] = await oldest(1);
    if (first === undefined || (first.day + 1 + afterDays) * DAY_MS > clock.now()) return undefined;
    const rows = await oldest(ROWS_PER_FILE);
    const last = rows.find((_, at) => rows[at + 1]?.day !== first.day) ?? first;
    const part = { name, first: first.id, last: last.id, day: new Date(first.day * DAY_MS).toISOString().slice(0, 10) };
    await insert(query, 'archiving', [part]);
    return part;
  }

  private async move({ name, first, last, day }: Part, historyId: string): Promise<void> {
    const { database, target, log } = this.options;
    const range = `FROM history.${name} WHERE id BETWEEN $1 AND $2`;
    const path = `${historyId}/${name}/date=${day}/${first}-${last}.parquet`;
    const rows = await database.query<Row>(`SELECT * ${range} ORDER BY id`, first, last);
    // There are no rows if another process has moved this part.
    if (rows.length > 0) {
      await target.write(path, encodeParquet(rows));
      const stored = await target.read(path);
      if (stored === undefined || !(await holdsRows(stored, rows))) {
        const message = `${path} in ${target.description} does not hold the rows that were written. Nothing was deleted. Check the object store.`;
        throw new CodedError(historyErrors.archiveDiffers, message);
      }
    }
    await database.update(async (query) => {
      await query(
        `DELETE FROM history.${name} WHERE id = ANY($1)`,
        rows.map(({ id }) => id),
      );
      await query('DELETE FROM history.archiving WHERE name = $1 AND first = $2', name, first);
    });
    log.info({ path, rows: rows.length }, 'archived');
  }
}

/** Returns the highest ID that may be archived. Positions need the later fills, and a rewind the later trades. */
function lastArchivable(state: State): Record<keyof Rows, number> {
  return {
    trades: state.last_command === null ? state.last_trade : state.last_fill_trade,
    fills: lastFillOf(state.last_position_trade),
    orders: state.last_order,
  };
}
