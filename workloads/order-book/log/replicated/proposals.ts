import type { CodedError } from '@sluice/kit';
import type { Frame } from '../journal/frame.ts';

/** What the log has at a time; it takes 64. */
const MAX_UNDER_WAY = 32;
const MAX_WAITING_BYTES = 64 << 20;

export interface Proposal {
  readonly number: number;
  /** Undefined for a read barrier. */
  readonly frame: Frame | undefined;
  readonly bytes: Buffer;
  readonly committed: () => void;
  readonly rejected: (error: CodedError) => void;
}

/** Batches and barriers without an answer, oldest first: those that the log has, and behind them those that wait for room. */
export class Proposals {
  /**
   * No Map: V8 gives one a new table every few deletions, and the old table points to it and keeps its entries. Once one of them is in
   * the old generation, every later proposal gets there too, and the whole heap is walked each second.
   */
  private readonly sent: Proposal[] = [];
  private waiting: Proposal[] = [];
  private waitingBytes = 0;

  /** How many the log has. */
  get underWay(): number {
    return this.sent.length;
  }

  /** Whether no more should be added. */
  get isFull(): boolean {
    return this.waitingBytes > MAX_WAITING_BYTES;
  }

  add(proposal: Proposal): void {
    this.waiting.push(proposal);
    this.waitingBytes += proposal.bytes.length;
  }

  /** The next one that the log has room for. It counts as sent. */
  next(): Proposal | undefined {
    if (this.sent.length === MAX_UNDER_WAY) return undefined;
    const next = this.waiting.shift();
    if (next === undefined) return undefined;
    this.waitingBytes -= next.bytes.length;
    this.sent.push(next);
    return next;
  }

  /** One that the log has. */
  find(number: number): Proposal | undefined {
    return this.sent.find((proposal) => proposal.number === number);
  }

  /** One that `find` gave. */
  remove(proposal: Proposal): void {
    this.sent.splice(this.sent.indexOf(proposal), 1);
  }

  removeAll(): { readonly sent: readonly Proposal[]; readonly waiting: readonly Proposal[] } {
    const { waiting } = this;
    const sent = this.sent.splice(0);
    this.waiting = [];
    this.waitingBytes = 0;
    return { sent, waiting };
  }
}
