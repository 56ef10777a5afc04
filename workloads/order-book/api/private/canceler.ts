import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { Exchange } from '../../exchange/exchange.ts';
import type { MemberStatus } from '../../log/book-store.ts';
import type { Sequencer } from '../../log/sequencer.ts';
import { decodeArmedAccounts, encodeArmedAccounts } from './armed-file.ts';

/** A follower may lag, so it takes this many ticks to decide which orders were open at the disconnect. */
const SETTLE_TICKS = 2;
/** A follower assumes that a leader that has lasted this many ticks has done what it had to. */
const LEADER_TICKS = 10;

export interface CancelerOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly exchange: Exchange;
  readonly sequencer: Sequencer;
  readonly member: (() => MemberStatus) | undefined;
  /** Where the accounts are remembered for the case that all members stop at the same time. */
  readonly armedFile?: { readonly text: string | undefined; set(text: string | undefined): Promise<void> } | undefined;
}

interface Due {
  /** The highest order ID to cancel. */
  through: number;
  isFixed: boolean;
  ticks: number;
}

/**
 * Cancels an account's orders when it loses its last connection with cancel on disconnect. Every member tracks what is
 * due until it sees the orders closed, and whichever is the leader cancels them.
 */
export class Canceler {
  private readonly options: CancelerOptions;
  private armed: ReadonlySet<string> = new Set();
  private readonly due = new Map<string, Due>();
  private saved = Promise.resolve();
  private isCanceling = false;
  private isJournaling = false;
  private isClosed = false;

  constructor(options: CancelerOptions) {
    this.options = options;
  }

  /**
   * Cancels what the previous process left, unless another member is the leader. The file may then be outdated. Rejects
   * with SLUICE_LATER_VERSION.
   */
  async recover(): Promise<void> {
    const { armedFile, member } = this.options;
    const accounts = armedFile?.text === undefined ? [] : decodeArmedAccounts(armedFile.text);
    const status = member?.();
    if (status !== undefined && status.leader !== '' && status.leader !== status.id) return;
    for (const account of accounts) this.addDue(account);
    await this.cancelDue();
  }

  /** Sets the accounts that have such a connection on any member. Rejects if the file cannot be written. */
  arm(armed: ReadonlySet<string>): Promise<void> {
    for (const account of armed) this.due.delete(account);
    const lost = [...this.armed].filter((account) => !armed.has(account));
    this.armed = armed;
    for (const account of lost) this.addDue(account);
    if (lost.length > 0) void this.cancelDue();
    void this.journalArmed();
    return this.save();
  }

  tick(): void {
    const { exchange, member } = this.options;
    const status = member?.();
    if (status === undefined || status.leads) {
      void this.cancelDue();
    } else if (status.leader !== '') {
      for (const [account, due] of this.due) {
        if (!due.isFixed) due.through = exchange.sequence;
        due.ticks++;
        due.isFixed ||= due.ticks >= SETTLE_TICKS;
        if (due.isFixed && (due.ticks > LEADER_TICKS || this.openIds(account, due).length === 0))
          this.due.delete(account);
      }
    }
  }

  /**
   * Waits for the pending writes of the file and starts no others, because the next process may take the directory. It
   * then cancels the orders of the accounts that remain in the file.
   */
  async close(): Promise<void> {
    this.isClosed = true;
    await Promise.allSettled([this.saved]);
  }

  /** Keeps the accounts in the log too, because a restore has only the backups. After a failure, the next tick retries. */
  private async journalArmed(): Promise<void> {
    const { exchange, sequencer, member } = this.options;
    if (this.isJournaling || this.isClosed || !exchange.isUpgraded || member?.().leads === false) return;
    const wanted = new Set([...this.armed, ...this.due.keys()]);
    const changed = [...wanted, ...exchange.armed].filter((one) => wanted.has(one) !== exchange.armed.has(one));
    if (changed.length === 0) return;
    this.isJournaling = true;
    const commands = changed.map((account) => ({ kind: 'armed', account, isArmed: wanted.has(account) }) as const);
    const isJournaled = await sequencer.submitAll(commands).then(
      () => true,
      () => false,
    );
    this.isJournaling = false;
    if (isJournaled) await this.journalArmed();
  }

  /** Cancels the orders that are due, if this member is the leader. After a failure, the next tick tries again. */
  private async cancelDue(): Promise<void> {
    const { log, member } = this.options;
    if (this.isCanceling || this.due.size === 0 || member?.().leads === false) return;
    this.isCanceling = true;
    try {
      for (const [account, due] of this.due) await this.cancel(account, due);
      await this.save();
    } catch (error) {
      log.warn({ err: error }, 'could not cancel the orders of a disconnected account; retrying');
    } finally {
      this.isCanceling = false;
    }
  }

  /** The commands bypass the account's rate limit, which must not keep its orders open. */
  private async cancel(account: string, due: Due): Promise<void> {
    const { clock, log, exchange, sequencer } = this.options;
    if (!due.isFixed) Object.assign(due, { through: exchange.sequence + sequencer.pending, isFixed: true });
    const isComplete = exchange.sequence >= due.through || sequencer.pending === 0;
    const [ids, timeMs] = [this.openIds(account, due), clock.now()];
    await sequencer.submitAll(ids.map((orderId) => ({ kind: 'cancel', timeMs, account, orderId })));
    if (ids.length > 0) log.info({ account, orders: ids.length }, 'canceled the orders of a disconnected account');
    if (this.due.get(account) !== due) return;
    if (isComplete) this.due.delete(account);
    // Orders that were still waiting for the log have been applied before these cancels.
    else if (ids.length > 0) await this.cancel(account, due);
  }

  private addDue(account: string): void {
    this.due.set(account, { through: 0, isFixed: false, ticks: 0 });
  }

  private openIds(account: string, { through }: Due): number[] {
    return this.options.exchange.orders.openIds(account).filter((id) => id <= through);
  }

  private save(): Promise<void> {
    const { armedFile } = this.options;
    const write = (): Promise<void> | undefined => {
      const accounts = [...this.armed, ...this.due.keys()].sort();
      return armedFile?.set(accounts.length === 0 ? undefined : encodeArmedAccounts(accounts));
    };
    if (!this.isClosed) this.saved = this.saved.then(write, write);
    return this.saved;
  }
}
