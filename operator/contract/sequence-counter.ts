import { type AuthSettings, ordinalOf } from './program.ts';

/** Variables of the environment that a replica of a counter reads besides those of every program. */
export const counterVariables = {
  /** Path of its file, see `CounterSettings`. */
  config: 'SLUICE_CONFIG',
  peerPort: 'SLUICE_PEER_PORT',
  /** Address of a ledger that is shared without a cluster; it may have a password. */
  ledger: 'SLUICE_LEDGER',
} as const;

/** The largest number that a counter hands out. */
export const MAX_VALUE = 2n ** 63n - 1n;

/** Port for the other replicas. */
export const PEER_PORT = 8443;

/** How a number is written for people. */
export interface NumberFormat {
  readonly prefix: string;
  /** Least number of digits. */
  readonly padding: number;
  readonly encoding: 'Decimal' | 'Crockford32';
}

/** The file of a replica, JSON. */
export interface CounterSettings {
  /** Name of the SequenceCounter. */
  readonly name: string;
  readonly ordering: 'Unique' | 'Strict' | 'Confirmed' | 'Gapless';
  readonly counters: readonly {
    readonly name: string;
    readonly start: number;
    readonly step: number;
    /** Absent: `MAX_VALUE`. */
    readonly max?: number;
    /** Begin again after `max`, which is there then, at `min`. */
    readonly cycle?: { readonly min: number };
    readonly format?: NumberFormat;
    /** Of the tokens that it takes. Absent: of all. */
    readonly subjects?: readonly string[];
    /** Of further tokens, for reading only. */
    readonly readers?: readonly string[];
  }[];
  readonly leaseDurationSeconds: number;
  readonly outageBudgetSeconds: number;
  readonly auth?: AuthSettings;
  /** What one subject may take of one replica. Absent: as many as it asks for. */
  readonly numbersPerSecondPerSubject?: number;
  /** Absent: the ledger is at home and stays there. */
  readonly store?: StoreSettings;
}

/** Whether one replica hands out the numbers for all. */
export function hasHolder(ordering: CounterSettings['ordering']): boolean {
  return ordering === 'Strict' || ordering === 'Confirmed';
}

/** A store outside of the cluster's API, to which the ledger can be sent. */
export interface StoreSettings {
  readonly type: 'Postgres' | 'Redis' | 'Etcd';
  /** What the cluster calls it, see `DESTINATION_KEY`. */
  readonly place: string;
  /** Files of the Secret: `url`, and the certificates that the URL may name. */
  readonly folder: string;
  /** Which ledger of the store: uid of the SequenceCounter. */
  readonly ledger: string;
  /** Postgres. */
  readonly table?: string;
}

/** Name of the Lease that is the ledger. */
export function ledgerName(counter: string): string {
  return `${counter}-ledger`;
}

/** Annotations of the ledger; numbers in it have 20 digits, see `paddedValue`. */
export const ledgerKeys = {
  format: 'sluice.dev/format-version',
  epoch: 'sluice.dev/epoch',
  nonce: 'sluice.dev/nonce',
  holderAddress: 'sluice.dev/holder-address',
  holderPin: 'sluice.dev/holder-pin',
  /** How many moves between stores have led to this copy. */
  moves: 'sluice.dev/ledger-moves',
  /** On a copy that is closed: place and id of the one in which the ledger goes on, with a space between them. */
  successor: 'sluice.dev/ledger-successor',
} as const;

/** Annotation of the ledger's Lease, by the operator: the place that the ledger is to be in. Absent: `HOME`. */
export const DESTINATION_KEY = 'sluice.dev/ledger-destination';
/** The place that is the ledger's Lease itself. */
export const HOME = 'Lease';

/** Annotations of the Lease of a replica: what keeps it from believing the ledger, and from using the store outside; and which one it can use. */
export const wordKeys = {
  ledger: 'sluice.dev/ledger-trouble',
  store: 'sluice.dev/store-trouble',
  usable: 'sluice.dev/store-usable',
} as const;

/**
 * Begins the annotation with the first value of a counter that nobody reserved, in the ledger and in the Leases of the replicas. The name
 * of the counter follows: it may have 63 characters, all that an annotation's own name may have.
 */
export const HIGH_PREFIX = 'high.sluice.dev/';
/** The same for what a clean hand-over left of the last block. */
export const REST_PREFIX = 'rest.sluice.dev/';

/** Annotation of the Lease of a replica: fingerprint of the key that the other replicas know it by. */
export const PIN_KEY = 'sluice.dev/pin';

/** `ordinalOf` for a counter, which may have ten replicas. */
export function replicaOrdinalOf(name: string, replica: string): number | undefined {
  return ordinalOf(name, replica, 10);
}
