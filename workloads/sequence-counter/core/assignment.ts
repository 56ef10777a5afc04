import { alignUp, MAX_VALUE } from '@sluice/contract';
import type { CounterConfig, LedgerRecord } from './record.ts';

// Gapless numbering. Each number is recorded with its request in the same write that reserves it. A retried request is
// found by its idempotency key and receives the same numbers.

/** A request with an idempotency key, which makes it safe to retry. */
export interface KeyedRequest {
  /** The caller's identity, or '' without authentication. Keys are scoped to the subject. */
  readonly subject: string;
  readonly key: string;
  readonly counter: string;
  readonly count: number;
}

/** The numbers assigned to a request: `count` numbers starting at `first`. */
export interface Assignment extends KeyedRequest {
  readonly first: bigint;
}

export type Assigned =
  | { readonly kind: 'given'; readonly first: bigint }
  | { readonly kind: 'exhausted' }
  /** The idempotency key was already used for a different request. */
  | { readonly kind: 'reused' };

export interface Assignments {
  /** One result per request, in request order. The results are valid only after `made` and `record` are written. */
  readonly answers: readonly Assigned[];
  readonly made: readonly Assignment[];
  readonly record: LedgerRecord;
}

/** Assigns numbers to requests. `given` holds the recorded assignments for their keys. This is a pure function. */
export function assign(
  record: LedgerRecord,
  counters: readonly CounterConfig[],
  given: readonly Assignment[],
  requests: readonly KeyedRequest[],
): Assignments {
  const byName = new Map(counters.map((counter) => [counter.name, counter]));
  const known = new Map(given.map((one) => [identityOf(one), one]));
  const marks = new Map(record.marks);
  const made: Assignment[] = [];
  const answers = requests.map((request): Assigned => {
    const { counter: name, count } = request;
    const before = known.get(identityOf(request));
    if (before !== undefined) {
      const isSame = before.counter === name && before.count === count;
      return isSame ? { kind: 'given', first: before.first } : { kind: 'reused' };
    }
    const counter = byName.get(name);
    if (counter === undefined) throw new Error(`Counter ${name} is not configured.`);
    const { start, step, max = MAX_VALUE } = counter;
    // Skip numbers that a former holder returned to the ledger, because they may be smaller than numbers already in
    // use.
    const first = alignUp(marks.get(name)?.high ?? start, start, step);
    const last = first + BigInt(count - 1) * step;
    if (last > max) return { kind: 'exhausted' };
    marks.set(name, { high: last + step });
    const assignment = { ...request, first };
    known.set(identityOf(request), assignment);
    made.push(assignment);
    return { kind: 'given', first };
  });
  return { answers, made, record: { ...record, marks } };
}

function identityOf({ subject, key }: KeyedRequest): string {
  return JSON.stringify([subject, key]);
}

/** The states of an issued number: not yet settled, used, or never to be used. */
export const numberStates = ['Open', 'Used', 'Void'] as const;
export type NumberState = (typeof numberStates)[number];

/** The stored record of an issued number. */
export interface NumberEntry {
  readonly number: bigint;
  readonly state: NumberState;
  readonly note: string;
  readonly takenAt: Date;
  readonly subject: string;
  readonly key: string;
}

/** A request to mark a number as used or void. */
interface Settlement {
  readonly subject: string;
  readonly counter: string;
  readonly number: bigint;
  readonly state: Exclude<NumberState, 'Open'>;
  readonly note: string;
}

/** The stored records of all issued numbers. */
export interface IssuedNumberStore {
  /** Lists at most `limit` numbers greater than `after`, in ascending order. */
  list(counter: string, after: bigint, limit: number): Promise<readonly NumberEntry[]>;
  /**
   * Settles a number unless it is already settled. Resolves to the resulting entry, or to undefined if the number was
   * not issued to `subject`.
   */
  settle(settlement: Settlement): Promise<NumberEntry | undefined>;
}
