import type { LedgerRecord } from '../core/record.ts';
import type { SeriesKey, SeriesState } from './series.ts';

/** The states of an issued number: not yet settled, used, or never to be used. */
export const numberStates = ['Open', 'Used', 'Void'] as const;
export type NumberState = (typeof numberStates)[number];

/** The subject of a caller without a token. */
export const ANONYMOUS = '';

/** A request for numbers. Its idempotency key, which is scoped to the subject, makes it safe to retry. */
export interface Take extends SeriesKey {
  readonly kind: 'take';
  readonly subject: string;
  readonly key: string;
  readonly count: number;
}

/** A request to mark a number as used or void. It also records a number that the register lacks. */
export interface Settle extends SeriesKey {
  readonly kind: 'settle';
  readonly subject: string;
  /** Whether the subject may settle the numbers of other subjects. */
  readonly isAdministrator: boolean;
  readonly number: bigint;
  readonly state: Exclude<NumberState, 'Open'>;
  readonly note: string;
  /** The idempotency key of the request that obtained the number. */
  readonly key?: string | undefined;
}

/** A request to change a series. Without changes, it only reads the series. */
export interface UpdateSeries extends SeriesKey {
  readonly kind: 'update';
  readonly next?: bigint | undefined;
  readonly isRetired?: boolean | undefined;
  /** Confirms that the next number is unused, as `next` does too. Without a series, it confirms a whole family. */
  readonly isConfirmed?: boolean | undefined;
}

export type Operation = Take | Settle | UpdateSeries;

/** The stored record of an issued number. */
export interface NumberEntry extends SeriesKey {
  readonly number: bigint;
  readonly state: NumberState;
  readonly note: string;
  readonly takenAt: Date;
  readonly subject: string;
  readonly key: string;
  /** The position of the number in its response. */
  readonly part: number;
  /** What else the response contained. It is absent if an earlier release issued the number. */
  readonly response?: { readonly text: string | undefined; readonly step: bigint; readonly epoch: bigint };
}

/** The state that a transaction reads. */
export interface TransactionState {
  /** The ledger record, or undefined if this store has no ledger. */
  readonly record: LedgerRecord | undefined;
  /** Identifies the database server and its data. It changes after a failover, restart or restore. */
  readonly origin: string;
  readonly now: Date;
  /** Whether the table of numbers can store `response`. */
  readonly storesResponses: boolean;
  /** In ascending order: the numbers that the operations name, and those of their keys, with any subject or none. */
  readonly entries: readonly NumberEntry[];
  /** By ID, those of the operations' series that belong to a family and exist. */
  readonly series: ReadonlyMap<string, SeriesState>;
}

/** The changes that a transaction writes atomically. */
export interface Changes {
  readonly record: LedgerRecord;
  readonly inserted: readonly NumberEntry[];
  /** Open numbers that have a new state or subject. */
  readonly updated: readonly NumberEntry[];
  readonly series: ReadonlyMap<string, SeriesState>;
  /** The IDs of the series that the decision took to be new. If one of them exists, it must be repeated with that one. */
  readonly assumedNew?: ReadonlySet<string>;
}

export interface Decision<T> {
  readonly result: T;
  readonly changes?: Changes | undefined;
}

/** Selects a page of numbers. Without `series`, it covers all series of a family. */
export interface NumberQuery extends SeriesKey {
  readonly state?: NumberState | undefined;
  /** The last entry of the previous page. */
  readonly after: { readonly series: string | undefined; readonly number: bigint };
  readonly limit: number;
}

export type SeriesEntry = SeriesKey & SeriesState;

/** A store that holds the ledger, one row for each issued number, and one for each series of a family. */
export interface NumberRegister {
  /**
   * Applies `decide` to the latest state, isolated from other writers, and resolves when the decision is durable. After
   * a rejection, the outcome is unknown until the next transaction with the same operations reveals it.
   */
  transact<T>(operations: readonly Operation[], decide: (state: TransactionState) => Decision<T>): Promise<T>;
  /** Lists numbers in ascending order of series and number. */
  listNumbers(query: NumberQuery): Promise<readonly NumberEntry[]>;
  /** Lists the series of a family whose names sort after `after`. */
  listSeries(counter: string, after: string, limit: number): Promise<readonly SeriesEntry[]>;
  close(): Promise<void>;
}

/** What the routes of a Gapless counter need in addition to numbers. */
export interface NumberBook extends Pick<NumberRegister, 'listNumbers' | 'listSeries'> {
  settle(operation: Settle): Promise<NumberEntry>;
  updateSeries(operation: UpdateSeries): Promise<SeriesState>;
}
