import { CodedError } from '@sluice/kit';
import { type Archive, framesAfter } from '../../order-book/backup/archive.ts';
import { type Contents, segmentAfter } from '../../order-book/backup/contents.ts';
import { restore } from '../../order-book/backup/restore.ts';
import { laterTimeline } from '../../order-book/backup/standby/standby.ts';
import { errors } from '../../order-book/errors.ts';
import type { Frame } from '../../order-book/log/journal/frame.ts';
import { historyErrors } from '../errors.ts';
import { type Database, insert } from '../store/database.ts';
import { type AcceptedGaps, type Gap, recordGap, requireAccepted } from '../store/gaps.ts';
import { lastFillOf, type State } from '../store/schema.ts';
import { addSymbols } from '../store/symbols.ts';
import { appendTrades } from '../store/trades.ts';
import type { Task } from '../task.ts';
import { Replay } from './replay.ts';

export interface BackupsOptions {
  readonly database: Database;
  /** Opens the backup history to read. `uid` names the one that was read last. */
  readonly open: (uid: string | undefined) => Promise<Archive>;
  readonly accepted: AcceptedGaps;
}

/** A transaction ends with the first frame that reaches this number of rows. */
const ROWS_PER_STEP = 2_000;
/** A listing during a merge can miss a segment, so commands count as missing only after this many listings. */
const LISTINGS_PER_GAP = 3;

/** Replays the book's backups to derive what the stream lacks: the accounts of each trade, and the closed orders. */
export class BackupsTask implements Task {
  readonly name = 'backups';
  readonly idleMs = 2_000;
  private readonly options: BackupsOptions;
  private archive: Archive | undefined;
  private replay: Replay | undefined;
  private contents: Contents | undefined;
  /** The rest of the segment that is being replayed. */
  private frames: Iterator<{ readonly frame: Frame }> | undefined;
  private misses = 0;

  constructor(options: BackupsOptions) {
    this.options = options;
  }

  async step(): Promise<boolean> {
    const state = await this.options.database.state();
    this.archive ??= await this.options.open(state.backup_uid ?? undefined);
    const { archive, replay } = this;
    if (replay === undefined || isBehind(state, replay)) return this.load(archive, state);
    // Effects remain from a step that could not store them.
    if (replay.lastCommand === replay.effects.afterCommand) {
      this.frames ??= await this.nextSegment(archive, replay.lastCommand);
      if (this.frames === undefined) return this.checkEnd(archive, state, replay.lastCommand);
      this.applyFrames(replay);
    }
    await this.store(archive, replay);
    return true;
  }

  /** Restores the book to the last stored command. */
  private async load(archive: Archive, state: State): Promise<true> {
    this.discardReplay();
    const { last_command: toSequence, last_fill_trade } = state;
    const [oldest] = (await archive.contents()).snapshots;
    if (oldest === undefined)
      throw new CodedError(errors.backupNone, `There is no snapshot of ${archive.description} yet.`);
    if (toSequence === null || toSequence < oldest.sequence) return this.skipTo(archive, state, oldest.sequence);
    const replay = new Replay((await restore(archive, { toSequence })).exchange);
    if (replay.lastTrade !== last_fill_trade) throw differs(archive, replay, state);
    this.replay = replay;
    return true;
  }

  /** Continues from a snapshot. That is a gap, unless a new history starts before the book's first trade. */
  private async skipTo(archive: Archive, state: State, toSequence: number): Promise<true> {
    const { database, accepted } = this.options;
    const gap: Gap = { kind: 'commands', first: (state.last_command ?? 0) + 1, last: toSequence };
    if (state.last_command !== null) requireAccepted(gap, accepted);
    this.discardReplay();
    const replay = new Replay((await restore(archive, { toSequence })).exchange);
    if (replay.lastTrade < state.last_fill_trade) throw differs(archive, replay, state);
    const isGap = state.last_command !== null || replay.lastTrade > 0;
    if (isGap) requireAccepted(gap, accepted);
    await database.update(async (query, { last_command }) => {
      if (last_command !== state.last_command) return;
      if (isGap) await recordGap(query, gap);
      await addSymbols(query, replay.effects.symbols);
      await query(ADVANCE, archive.history, toSequence, replay.lastTrade, 0);
    });
    this.replay = replay;
    return true;
  }

  private async nextSegment(archive: Archive, command: number): Promise<BackupsTask['frames']> {
    if (this.contents === undefined || segmentAfter(this.contents, command) === undefined)
      this.contents = await archive.contents();
    const { contents } = this;
    const segment = segmentAfter(contents, command);
    if (segment === undefined) return undefined;
    // The next step lists again if the segment is unreadable, or was merged into another one.
    this.contents = undefined;
    const stored = await archive.readSegment(segment);
    if (stored === undefined) return undefined;
    this.contents = contents;
    this.misses = 0;
    return framesAfter(segment, stored.content, command);
  }

  /** Distinguishes an idle book from backups that continue elsewhere. Resolves to whether work is waiting. */
  private async checkEnd(archive: Archive, state: State, command: number): Promise<boolean> {
    if (++this.misses < LISTINGS_PER_GAP) return false;
    const { snapshots = [], end = 0 } = this.contents ?? {};
    if (end > command) {
      if (state.last_command !== command) return this.load(archive, state);
      const next = snapshots.find(({ sequence }) => sequence > command);
      if (next !== undefined) return this.skipTo(archive, state, next.sequence);
      throw new CodedError(
        errors.backupGap,
        `Command ${command + 1} is missing from ${archive.description}. Create a backup to continue from.`,
      );
    }
    const later = laterTimeline(archive.history, await archive.siblings());
    if (later !== undefined) {
      const message = `The order book accepted a data loss and no longer backs up to ${archive.description}. Pass --backup-uid ${later}.`;
      throw new CodedError(errors.backupSuperseded, message);
    }
    this.misses = 0;
    return false;
  }

  private applyFrames(replay: Replay): void {
    const { fills, orders } = replay.effects;
    try {
      while (this.frames !== undefined && fills.length + orders.length < ROWS_PER_STEP) {
        const next = this.frames.next();
        if (next.done) this.frames = undefined;
        else replay.apply(next.value.frame);
      }
    } catch (error) {
      // The copy of the book may be in the middle of a frame.
      this.discardReplay();
      throw error;
    }
  }

  /** Stores the effects, except for those that another process or an unacknowledged commit has stored. */
  private async store(archive: Archive, replay: Replay): Promise<void> {
    const { symbols, trades, fills, orders } = replay.effects;
    await this.options.database.update(async (query, state) => {
      const stored = state.last_command ?? 0;
      if (isBehind(state, replay) || stored >= replay.lastCommand) return;
      const newFills = fills.filter(({ id }) => id > lastFillOf(state.last_fill_trade));
      const newOrders = orders
        .filter(({ command }) => command > stored)
        .map((order, index) => ({ ...order, id: state.last_order + index + 1 }));
      await addSymbols(query, symbols);
      await appendTrades(query, state, trades, this.options.accepted);
      await insert(query, 'fills', newFills);
      await insert(query, 'orders', newOrders);
      await query(ADVANCE, archive.history, replay.lastCommand, replay.lastTrade, newOrders.length);
    });
    replay.clear();
  }

  private discardReplay(): void {
    this.replay = undefined;
    this.frames = undefined;
    this.misses = 0;
  }
}

const ADVANCE =
  'UPDATE history.state SET backup_uid = $1, last_command = $2, last_fill_trade = $3, last_order = last_order + $4';

/** Reports whether a failover or a restore of the database has lost effects that the replay no longer holds. */
function isBehind({ last_command }: State, { effects }: Replay): boolean {
  return last_command === null || last_command < effects.afterCommand;
}

function differs({ description }: Archive, { lastCommand, lastTrade }: Replay, state: State): CodedError {
  const message = `${description} has ${lastTrade} trades at command ${lastCommand}, but the history has ${state.last_fill_trade} at command ${state.last_command}. Check --backup-uid, or use a new --schema.`;
  return new CodedError(historyErrors.differs, message);
}
