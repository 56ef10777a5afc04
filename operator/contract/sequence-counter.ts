import { type AuthSettings, ordinalOf } from './program.ts';

/** The environment variables that a counter replica reads in addition to the common `variables`. */
export const counterVariables = {
  /** Path of the configuration file. See `CounterSettings`. */
  config: 'SLUICE_CONFIG',
  peerPort: 'SLUICE_PEER_PORT',
  /** URL of a ledger that processes share outside a cluster. It may contain a password. */
  ledger: 'SLUICE_LEDGER',
} as const;

/** The largest number that a counter issues. */
export const MAX_VALUE = 2n ** 63n - 1n;

/** The port on which replicas connect to each other. */
export const PEER_PORT = 8443;

/** The display format of a number. */
export interface NumberFormat {
  readonly prefix: string;
  readonly suffix?: string;
  /** The minimum number of digits. */
  readonly padding: number;
  readonly encoding: 'Decimal' | 'Crockford32';
}

/** Makes a counter a family of series. The name of a series has a value for each part, separated by "/". */
export interface SeriesSettings {
  readonly parts: readonly {
    readonly name: string;
    /** The token claim that must contain the part's value. */
    readonly claim?: string;
  }[];
}

/** Matches the name of a part of a series name, in braces, in the prefix or suffix of a family. */
export const PLACEHOLDER = /\{([^{}]*)\}/g;

/** Returns a message if the format of a family has a placeholder that is not one of its parts. */
export function placeholderProblem({
  format,
  series,
}: Pick<CounterSettings['counters'][number], 'format' | 'series'>): string | undefined {
  if (series === undefined) return undefined;
  const known = series.parts.map(({ name }) => `{${name}}`);
  const used = [format?.prefix, format?.suffix].flatMap((text) => text?.match(PLACEHOLDER) ?? []);
  const unknown = used.find((placeholder) => !known.includes(placeholder));
  return unknown && `format contains ${unknown}, but series.parts defines only ${known.join(', ')}`;
}

/** Returns a message if the format of a family omits a part that no claim confines, so that a client can get a text twice. */
export function omittedPartProblem({
  format,
  series,
}: Pick<CounterSettings['counters'][number], 'format' | 'series'>): string | undefined {
  if (format === undefined || series === undefined) return undefined;
  const omitted = series.parts
    .filter(({ claim }) => claim === undefined)
    .map(({ name }) => `{${name}}`)
    .filter((placeholder) => !format.prefix.includes(placeholder) && !format.suffix?.includes(placeholder));
  if (omitted.length === 0) return undefined;
  return `format omits ${omitted.join(' and ')}, so different series would issue the same texts; put every part in the prefix or suffix, unless it has a claim`;
}

/**
 * Chooses the counter that serves requests without a name, for a ledger that records none. `marked` are the counters of
 * a ledger that is already in use, and has served those requests from the first of them.
 */
export function chooseDefaultCounter(names: readonly string[], marked?: readonly string[]): string {
  const candidates =
    marked === undefined ? names.filter((name) => name === 'default') : names.filter((name) => marked.includes(name));
  return candidates[0] ?? marked?.find((name) => name !== REVISION_MARK) ?? names[0] ?? '';
}

/** The JSON configuration file of a replica. */
export interface CounterSettings {
  /** Name of the SequenceCounter. */
  readonly name: string;
  readonly ordering: 'Unique' | 'Strict' | 'Confirmed' | 'Gapless';
  readonly counters: readonly {
    readonly name: string;
    readonly start: number;
    readonly step: number;
    /** Default: `MAX_VALUE`. */
    readonly max?: number;
    /** Restarts the counter at `min` after it reaches `max`. Requires `max`. */
    readonly cycle?: { readonly min: number };
    readonly format?: NumberFormat;
    /** The token subjects that may use this counter. If unset, all subjects may. */
    readonly subjects?: readonly string[];
    /** Additional token subjects with read-only access. */
    readonly readers?: readonly string[];
    /** The token subjects that may manage the series and all numbers of a Gapless counter. */
    readonly administrators?: readonly string[];
    readonly series?: SeriesSettings;
  }[];
  /** The counter that serves requests without a name, which are rejected if it is not listed. Default: the first one. */
  readonly defaultCounter?: string;
  readonly leaseDurationSeconds: number;
  readonly outageBudgetSeconds: number;
  readonly auth?: AuthSettings;
  /** The rate limit of each token subject, enforced per replica. If unset, there is no limit. */
  readonly numbersPerSecondPerSubject?: number;
  /** The external store. If unset, the ledger stays in its Lease. */
  readonly store?: StoreSettings;
}

/** Reports whether the ordering requires a single replica, the holder, to issue all numbers. */
export function hasHolder(ordering: CounterSettings['ordering']): boolean {
  return ordering === 'Strict' || ordering === 'Confirmed';
}

/** An external store to which the ledger can be migrated. */
export interface StoreSettings {
  readonly type: 'Postgres' | 'Redis' | 'Etcd';
  /** The name that identifies this store in annotations. See `DESTINATION_KEY`. */
  readonly place: string;
  /** The directory with the Secret's files: `url`, and any certificates that the URL refers to. */
  readonly folder: string;
  /** The key of the ledger in the store: the UID of the SequenceCounter that created it. */
  readonly ledger: string;
  /** The name by which a recreated SequenceCounter finds the key. Default: `<namespace>/<name>`. */
  readonly ledgerName?: string;
  /** The table name, for Postgres only. */
  readonly table?: string;
}

/** Returns the name of the Lease that holds the ledger. */
export function ledgerName(counter: string): string {
  return `${counter}-ledger`;
}

/** Annotations on the ledger Lease. Numbers are padded to 20 digits; see `paddedValue`. */
export const ledgerKeys = {
  format: 'sluice.dev/format-version',
  epoch: 'sluice.dev/epoch',
  nonce: 'sluice.dev/nonce',
  holderAddress: 'sluice.dev/holder-address',
  holderPin: 'sluice.dev/holder-pin',
  /** The replicas that may replace the holder before the Lease expires, as JSON. */
  roster: 'sluice.dev/roster',
  /** The number of migrations between stores that led to this copy of the ledger. */
  moves: 'sluice.dev/ledger-moves',
  /** On a closed copy of the ledger: the store name and the ID of the copy that replaces it, separated by a space. */
  successor: 'sluice.dev/ledger-successor',
  /** The families whose series wait for a confirmation after an advance, separated by commas. */
  unconfirmed: 'sluice.dev/unconfirmed-families',
} as const;

/**
 * Annotation with which a user advances a SequenceCounter. It holds comma-separated `name=number` pairs, and each named
 * counter then issues only larger numbers.
 */
export const ADVANCE_KEY = 'sluice.dev/advance-to';
/** Annotation on a SequenceCounter that states who requests the advance, and why. */
export const ADVANCE_REASON_KEY = 'sluice.dev/advance-reason';
/** Annotation on the ledger Lease: the advance request for which its high-water marks were raised. */
export const ADVANCED_KEY = 'sluice.dev/advanced';

/** Annotations that the operator writes to tell the original ledger from a copy that was restored from a backup. */
export const originKeys = {
  /** On the ledger Lease and the SequenceCounter: the UID of the Lease. A restored Lease has another UID than the one it records. */
  ledgerUid: 'ledger.sluice.dev/uid',
  /**
   * On the ledger Lease and the SequenceCounter: the UID of the SequenceCounter that uses the ledger, or used it last.
   */
  counterUid: 'ledger.sluice.dev/counter-uid',
  /**
   * On the ledger Lease and the SequenceCounter: the key of the ledger in an external store. The replicas change it when
   * they find the ledger of an earlier SequenceCounter with the same name.
   */
  storeKey: 'ledger.sluice.dev/store-key',
  /** On the Lease: the `spec.deletionPolicy` that applies if the SequenceCounter disappears without being finalized. */
  deletionPolicy: 'ledger.sluice.dev/deletion-policy',
  /** On the ledger Lease and the SequenceCounter: the settings whose change could repeat numbers, as JSON. */
  fixedSettings: 'ledger.sluice.dev/fixed-settings',
  /** On the Lease: the replicas found other fixed settings with an earlier ledger, and wait for a new configuration. */
  adoptedSettings: 'ledger.sluice.dev/adopted-settings',
  /** On the SequenceCounter: the external store that holds the ledger. */
  store: 'ledger.sluice.dev/store',
  /**
   * On the SequenceCounter: an earlier request to advance the ledger's high-water marks, which must not be granted
   * again after a restore.
   */
  spentAdvance: 'ledger.sluice.dev/spent-advance',
} as const;

/** The form of a ledger's key in an external store. */
export const STORE_KEY_PATTERN = /^[\w-]{1,64}$/;

/** The metadata of a ledger Lease that `isUnverifiedLedger` reads. */
export interface LedgerMetadata {
  readonly uid?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly unknown[];
}

/**
 * Whether a ledger may be an outdated copy that does not record all issued numbers. A ledger of an earlier release does
 * not record its UID, but it has an owner reference unless it was restored or orphaned.
 */
export function isUnverifiedLedger({ uid, labels, annotations, ownerReferences = [] }: LedgerMetadata): boolean {
  const recorded = annotations?.[originKeys.ledgerUid];
  if (recorded !== undefined) return recorded !== uid;
  return labels?.['app.kubernetes.io/managed-by'] === 'sluice' && ownerReferences.length === 0;
}

/** The smallest number that is at least `value` and has the form `start + n × step`. */
export function alignUp(value: bigint, start: bigint, step: bigint): bigint {
  return value <= start ? start : start + ((value - start + step - 1n) / step) * step;
}

/** An annotation that the operator sets on the ledger Lease: the name of the desired store. Default: `HOME`. */
export const DESTINATION_KEY = 'sluice.dev/ledger-destination';
/** The store name of the ledger Lease itself. */
export const HOME = 'Lease';

/**
 * Annotations on a replica's Lease: why the replica does not trust the ledger (`ledger`), why it cannot use the
 * external store (`store`), the name of that store if it is usable (`usable`), and any other `NotReadyReason`.
 */
export const wordKeys = {
  ledger: 'sluice.dev/ledger-trouble',
  store: 'sluice.dev/store-trouble',
  usable: 'sluice.dev/store-usable',
  notReady: 'sluice.dev/not-ready',
} as const;

/** Why a replica with a sound ledger and store does not issue numbers as the spec requires. */
export type NotReadyReason =
  | 'Exhausted'
  | 'ChangingOrdering'
  /** It is about to continue a ledger that an earlier SequenceCounter has left in the store. */
  | 'AwaitingLedger'
  /** Another SequenceCounter is using that ledger. The replica also reports that as an error of the store. */
  | 'LedgerInUse';

/**
 * The prefix of the annotation that holds a counter's first unreserved value (one step above its high-water mark), on the ledger Lease
 * and on the replicas' Leases. The counter's name follows the prefix, because it may need all 63 characters of an
 * annotation name.
 */
export const HIGH_PREFIX = 'high.sluice.dev/';
/**
 * The high-water mark that counts the transactions of a Gapless counter. It reveals the loss of any write, including
 * those that raise no other mark, such as a settlement or a number of a family. No counter can have this name.
 */
export const REVISION_MARK = 'Revision';

/** What an advance adds to `REVISION_MARK`, so that it also exceeds the revisions that no Lease has recorded. */
export const REVISION_MARGIN = 1_000_000n;

/**
 * The prefix of the annotation that holds the first unissued value of a counter's last reserved block after a graceful
 * handover. The counter's name follows the prefix.
 */
export const REST_PREFIX = 'rest.sluice.dev/';

/** An annotation on a replica's Lease: the fingerprint of the key that authenticates it to the other replicas. */
export const PIN_KEY = 'sluice.dev/pin';

/** Returns the ordinal in a counter replica's name, or undefined for any other name. Ordinals range from 0 to 9. */
export function replicaOrdinalOf(name: string, replica: string): number | undefined {
  return ordinalOf(name, replica, 10);
}
