import { CodedError } from '@sluice/kit';
import { type EventBatch, isBefore, type Position, parsePosition } from '@sluice/order-book/streams';
import { historyErrors } from '../errors.ts';
import { type Database, saveState } from '../store/database.ts';
import type { State } from '../store/schema.ts';
import type { Task } from '../task.ts';
import { type AppendOptions, appendEvents } from './append.ts';
import { findFork } from './find-fork.ts';
import { cursorOf } from './plan.ts';
import { applyRestore } from './rewind.ts';
import type { EventSource, Reader } from './source.ts';
import { isStop, recordStop, withoutStops } from './stops.ts';

type Read = ReturnType<Reader<EventBatch>['read']>;

/** Stores the account events of one source. */
export class EventsTask implements Task {
  readonly name: string;
  readonly idleMs: number;
  private readonly database: Database;
  private readonly source: EventSource;
  private readonly options: AppendOptions;
  private reader: Reader<EventBatch> | undefined;
  /** The batches to store, which are kept if the database fails, and the next ones, which are read in the meantime. */
  private readonly reads: Read[] = [];
  /** The history's position after the last batches of this reader. */
  private stored: Position | undefined;
  private fork: { readonly key: string; readonly sequence: number | undefined } | undefined;

  constructor(database: Database, source: EventSource, options: AppendOptions) {
    this.name = source.name;
    this.idleMs = source.idleMs;
    this.database = database;
    this.source = source;
    this.options = options;
  }

  async step(): Promise<boolean> {
    try {
      return await this.copy();
    } catch (error) {
      if (error instanceof CodedError && error.code === historyErrors.unavailable.code) throw error;
      await this.close();
      throw isStop(error) ? await this.stop(error) : error;
    }
  }

  async wait(): Promise<void> {
    await this.reader?.wait?.().catch(() => this.close());
  }

  async close(): Promise<void> {
    const { reader } = this;
    [this.reader, this.stored] = [undefined, undefined];
    await Promise.allSettled(this.reads.splice(0));
    await reader?.close?.();
  }

  private async copy(): Promise<boolean> {
    if (this.reader === undefined) {
      const state = await this.database.state();
      this.stored = cursorOf(state);
      this.reader = await this.source.open((state.last_event ?? this.stored).sequence, state);
    }
    const { reader, reads } = this;
    const read = (): void => {
      reads.push(reader.read());
      reads.at(-1)?.catch(() => undefined);
    };
    if (reads.length === 0) read();
    const { items, hasMore } = await (reads[0] as Read);
    if (hasMore && reads.length === 1) read();
    for (const batches of Map.groupBy(items, ({ lastRestore }) => lastRestore?.sequence).values()) {
      if (await this.store(batches)) continue;
      await this.close();
      return true;
    }
    void reads.shift();
    return hasMore;
  }

  /** Resolves to false if the source must be opened again, because the history has gone back. */
  private async store(batches: readonly EventBatch[]): Promise<boolean> {
    const { database, source, options } = this;
    const mark = batches[0]?.lastRestore;
    const restore = mark && { sequence: Number(mark.sequence), toSequence: Number(mark.toSequence) };
    const outcome = await database.update(async (writer, state) => {
      // A rewind, or a failover of the database, has removed commands.
      if (this.stored !== undefined && isBefore(cursorOf(state), this.stored)) return 'behind';
      if (restore && !state.restores.some(({ sequence }) => sequence === restore.sequence)) {
        // The history may be the only record that is left, so only a user deletes all of it.
        const hasLostAll = restore.toSequence === 0 && (state.last_command ?? 0) > 0;
        if (hasLostAll) throw new CodedError(historyErrors.differs, 'The order book has started over without data.');
        return restore;
      }
      const changes = await appendEvents(writer, state, batches, options);
      const hasCaughtUp = !isBefore(parsePosition(batches.at(-1)?.through ?? '0'), cursorOf(state));
      const own = {
        ...source.identity?.(),
        max_lag_ms: source.maxLagMs,
        ...withoutStops(state, (task) => task === this.name),
      };
      await saveState(writer, state, { ...changes, ...(hasCaughtUp && own) });
      return cursorOf({ ...state, ...changes });
    });
    if (outcome === 'behind') return false;
    if ('index' in outcome) this.stored = outcome;
    else await applyRestore(database, outcome);
    return 'index' in outcome;
  }

  /** Records the stop, and returns the error to report. */
  private async stop(error: CodedError): Promise<CodedError> {
    const { database, name } = this;
    const state = await database.state();
    await recordStop(database, name, error, state.stops[name]?.fork);
    if (error.code !== historyErrors.differs.code) return error;
    const fork = await this.forkOf(state);
    await recordStop(database, name, error, fork);
    const advice =
      fork === undefined
        ? 'They share no command. Check that the source belongs to this order book. If the book has lost data, run "sluice-history rewind --to-sequence" with the last command that it kept.'
        : `They agree up to command ${fork}. If the order book has lost the later commands, run "sluice-history rewind" to delete them from the history.`;
    return new CodedError(historyErrors.differs, `${error.message} ${advice}`);
  }

  private async forkOf(state: State): Promise<number | undefined> {
    const key = JSON.stringify([cursorOf(state), state.last_event]);
    if (this.fork?.key !== key) this.fork = { key, sequence: await findFork(this.database, this.source, state) };
    return this.fork.sequence;
  }
}
