import { CodedError } from '@sluice/kit';
import { DAY_MS } from '@sluice/order-book/api';
import type { Target } from '@sluice/order-book/backups';
import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import { historyErrors } from '../errors.ts';
import { archiveEntries } from '../ledger/entries.ts';
import type { Database } from '../store/database.ts';
import { binanceOrder, IS_CLOSED, nativeOrder } from '../store/orders.ts';
import { PARTITIONED } from '../store/partitions.ts';
import type { Query } from '../store/query.ts';
import { type Rows, SETTLEMENT_COLUMNS } from '../store/schema.ts';
import { readStatus, type Status } from '../store/status.ts';
import type { Task } from '../task.ts';
import { dropOldestPartitions } from './drop-partitions.ts';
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
const UNARCHIVED_COLUMNS = new Set(['command', 'client_order_id', ...SETTLEMENT_COLUMNS]);

/** Copies old rows to Parquet files. The API then hides them, until their partitions are dropped. */
export class ArchiveTask implements Task {
  readonly name = 'archive';
  readonly idleMs = 60_000;
  private readonly options: ArchiveOptions;

  constructor(options: ArchiveOptions) {
    this.options = options;
  }

  async step(): Promise<boolean> {
    const { database, clock, afterDays } = this.options;
    const { id } = await database.state();
    let hasMoved = false;
    for (const name of PARTITIONED) {
      const part = await database.updateAll((query) => this.claim(query, name));
      if (part === undefined) continue;
      await this.move(part, id);
      hasMoved = true;
    }
    return hasMoved || database.updateAll((query) => dropOldestPartitions(query, clock.now() - afterDays * DAY_MS));
  }

  /** Records the range before its file is written, so that a retry or a second process writes the same file. */
  private async claim(query: Query, name: keyof Rows): Promise<Part | undefined> {
    const [claimed] = await query<Part>('SELECT * FROM history.archiving WHERE name = $1', name);
    if (claimed !== undefined) return claimed;
    const { clock, afterDays } = this.options;
    const status = await readStatus(query);
    const oldest = (limit: number): Promise<{ id: number; day: number; command: number }[]> =>
      query(
        `SELECT id, time_ms / ${DAY_MS} AS day, ${name === 'trades' ? 0 : 'command'} AS command
         FROM ${rowsOf(name)} AND id > $1 AND id <= $2 ORDER BY id LIMIT $3`,
        status.archived[name]?.last ?? 0,
        lastArchivable(status, name),
        limit,
      );
    const [first] = await oldest(1);
    if (first === undefined || (first.day + 1 + afterDays) * DAY_MS > clock.now()) return undefined;
    const rows = await oldest(ROWS_PER_FILE);
    const last = rows.find((_, at) => rows[at + 1]?.day !== first.day) ?? first;
    const part = { name, first: first.id, last: last.id, day: new Date(first.day * DAY_MS).toISOString().slice(0, 10) };
    await query('INSERT INTO history.archiving VALUES ($1, $2, $3, $4)', name, part.first, part.last, part.day);
    await query('UPDATE history.state SET rewind_limit = greatest(rewind_limit, $1)', last.command);
    return part;
  }

  private async move({ name, first, last, day }: Part, historyId: string): Promise<void> {
    const { database, target, log } = this.options;
    const range = `FROM ${rowsOf(name)} AND id BETWEEN $1 AND $2`;
    const path = `${historyId}/${name}/date=${day}/${first}-${last}.parquet`;
    const rows = (await database.query<Rows[keyof Rows]>(`SELECT * ${range} ORDER BY id`, first, last)).map(fileRowOf);
    // There are no rows if another process has moved and dropped this part.
    if (rows.length > 0) {
      await target.write(path, encodeParquet(rows));
      const stored = await target.read(path);
      if (stored === undefined || !(await holdsRows(stored, rows))) {
        const message = `${path} in ${target.description} does not hold the rows that were written. Nothing was deleted. Check the object store.`;
        throw new CodedError(historyErrors.archiveDiffers, message);
      }
    }
    await database.updateAll(async (query) => {
      const claims = await query(
        'DELETE FROM history.archiving WHERE name = $1 AND first = $2 RETURNING name',
        name,
        first,
      );
      if (claims.length === 0) return;
      await query(
        `INSERT INTO history.archived AS old SELECT $3, $2, coalesce(max(time_ms), 0) + 1,
           ${name === 'orders' ? 'coalesce(max(order_id), 0)' : 0} ${range}
         ON CONFLICT (name) DO UPDATE SET last = excluded.last, before_ms = greatest(old.before_ms, excluded.before_ms),
           last_order_id = greatest(old.last_order_id, excluded.last_order_id)`,
        first,
        last,
        name,
      );
      if (name === 'orders') return;
      if (name === 'fills') await archiveEntries(query, first, last);
      await query(
        `UPDATE history.symbols SET archived_sequence = greatest(archived_sequence, moved.sequence)
         FROM (SELECT symbol, max(sequence) AS sequence ${range} GROUP BY 1) AS moved WHERE name = moved.symbol`,
        first,
        last,
      );
    });
    log.info({ path, rows: rows.length }, 'archived');
  }
}

/** Returns SQL for the rows that belong in the archive, to which more conditions can be added. */
function rowsOf(name: keyof Rows): string {
  return `history.${name} WHERE ${name === 'orders' ? IS_CLOSED : true}`;
}

/** Returns the highest ID that may be archived. A rewind must be able to delete the trades that have no fills yet. */
function lastArchivable({ sequence, last, lastFillTrade }: Status, name: keyof Rows): number {
  return name === 'trades' && sequence !== undefined ? lastFillTrade : last[name];
}

/** Returns the columns that the files have. */
function fileRowOf(row: Rows[keyof Rows]): Row {
  const columns = Object.fromEntries(Object.entries(row).filter(([name]) => !UNARCHIVED_COLUMNS.has(name)));
  if (!('native' in row)) return columns as Row;
  return { ...columns, native: JSON.stringify(nativeOrder(row)), binance: JSON.stringify(binanceOrder(row)) } as Row;
}
