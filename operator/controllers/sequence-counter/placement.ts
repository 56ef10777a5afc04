import { CA_KEY, type SequenceCounter, STORE_KEY } from '@sluice/api';
import { DESTINATION_KEY, HOME, ledgerKeys, replicaOrdinalOf, type StoreSettings, wordKeys } from '@sluice/contract';
import type { ConditionInput, Lease, StatefulSet } from '@sluice/runtime';
import { truncateMessage } from '../sanitize-text.ts';

// The ledger is kept in its Lease or in an external store, and the replicas migrate it. The operator has no access to
// external stores. It configures the replicas, sets the destination, and reads the ledger's current location from the
// Lease.

/**
 * The current and desired location of the ledger. A location is `HOME` (the Lease), or the type, Secret and table of an
 * external store, such as `Postgres/logins/sluice_ledger`.
 */
export interface Placement {
  readonly now: string;
  readonly wanted: string;
  /** The external store that the replicas currently need. A migration between two stores passes through the Lease. */
  readonly externalStore: string | undefined;
  /** Whether the replicas only test the desired store, without migrating the ledger. */
  readonly isRehearsal: boolean;
}

const EXTERNAL_STORE =
  /^(?<type>Postgres|Redis|Etcd)\/(?<secretName>[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?)(\/(?<table>[a-z_][a-z0-9_]{0,54}))?$/;

/**
 * Determines the ledger's placement, without side effects. The replicas write the location in the Lease, so it is
 * validated.
 */
export function placementOf({ spec: { store } }: SequenceCounter, ledger: Lease | undefined): Placement {
  const successor = ledger?.metadata.annotations?.[ledgerKeys.successor] ?? '';
  const place = successor.slice(0, successor.lastIndexOf(' '));
  const now = EXTERNAL_STORE.test(place) ? place : HOME;
  const wanted = locationOf(store);
  const externalStore = [now, wanted].find((one) => one !== HOME);
  return { now, wanted, externalStore, isRehearsal: store.rehearse === true && now !== wanted };
}

function locationOf({ postgres, redis, etcd }: SequenceCounter['spec']['store']): string {
  if (postgres !== undefined) return `Postgres/${postgres.secretName}/${postgres.table}`;
  if (redis !== undefined) return `Redis/${redis.secretName}`;
  return etcd === undefined ? HOME : `Etcd/${etcd.secretName}`;
}

/**
 * Returns the location to which the replicas should migrate the ledger next. `areReady` means that all of them are
 * configured for the external store.
 */
export function destinationOf({ now, wanted, isRehearsal }: Placement, areReady: boolean): string {
  if (isRehearsal) return now;
  if (now === HOME) return areReady ? wanted : HOME;
  return now === wanted ? wanted : HOME;
}

/** Returns the destination that is currently set on the ledger's Lease. */
export function currentDestination({ metadata: { annotations = {} } }: Lease): string {
  return annotations[DESTINATION_KEY] ?? HOME;
}

const FOLDER = '/etc/sluice-ledger';

/** Returns the settings with which a replica connects to the external store. */
export function storeSettings(externalStore: string, storeKey: string, ledgerName: string | undefined): StoreSettings {
  const { type, table } = EXTERNAL_STORE.exec(externalStore)?.groups ?? {};
  const where = { place: externalStore, folder: FOLDER, ledger: storeKey };
  return {
    type: type as StoreSettings['type'],
    ...where,
    ...(table !== undefined && { table }),
    ...(ledgerName !== undefined && { ledgerName }),
  };
}

type PodSpec = NonNullable<NonNullable<StatefulSet['spec']>['template']['spec']>;

/**
 * Returns the volume with the external store's Secret, and its mount. The Secret is optional, so that a missing one
 * blocks a migration but does not keep the pods from starting. Replicas connect only if the Secret has `STORE_KEY`,
 * with which its author explicitly allows this use.
 */
export function storeVolume(externalStore: string | undefined) {
  const { secretName } = EXTERNAL_STORE.exec(externalStore ?? '')?.groups ?? {};
  if (secretName === undefined) return { volumes: [], volumeMounts: [] };
  const items = [{ key: STORE_KEY, path: 'url' }, ...[CA_KEY, 'tls.crt', 'tls.key'].map((key) => ({ key, path: key }))];
  const volumes: NonNullable<PodSpec['volumes']> = [
    { name: 'ledger', secret: { secretName, optional: true, defaultMode: 0o440, items } },
  ];
  return { volumes, volumeMounts: [{ name: 'ledger', mountPath: FOLDER, readOnly: true }] };
}

/**
 * Returns the Leases of the replicas that the spec asks for. A former replica's Lease may be kept for its marks, but
 * nothing withdraws the errors in it.
 */
export function currentMembers({ metadata, spec }: SequenceCounter, members: readonly Lease[]): Lease[] {
  return members.filter((lease) => (replicaOrdinalOf(metadata.name, lease.metadata.name) ?? 0) < spec.replicas);
}

/** Returns the first error of each kind that the replicas report in their Leases. */
export function reportedErrors(members: readonly Lease[]) {
  const [ledger] = reportedValues(members, 'ledger');
  const [store] = reportedValues(members, 'store');
  const [notReady] = reportedValues(members, 'notReady');
  return { ledger, store, notReady };
}

/** Counts the replicas whose Leases report that they can use the external store named `place`. */
export function countReplicasWithAccess(place: string, members: readonly Lease[]): number {
  return reportedValues(members, 'usable').filter((one) => one === place).length;
}

function reportedValues(members: readonly Lease[], kind: keyof typeof wordKeys): string[] {
  return members.map(({ metadata }) => metadata.annotations?.[wordKeys[kind]] ?? '').filter((text) => text !== '');
}

/**
 * Returns the `LedgerPlaced` condition, which reports whether the ledger is in the specified store. Returns undefined
 * for a counter that has never specified an external store.
 */
export function ledgerPlaced(
  { spec, status }: SequenceCounter,
  { now, wanted, isRehearsal }: Placement,
  { storeError, users }: { readonly storeError: string | undefined; readonly users: number },
  areReady: boolean,
): ConditionInput | undefined {
  const type = 'LedgerPlaced';
  const isKnown = status?.conditions?.some((condition) => condition.type === type) === true;
  if (now === HOME && wanted === HOME && !isKnown) return undefined;
  // Replicas that no longer have an external store do not withdraw their last error about it.
  if (storeError !== undefined && (now !== HOME || wanted !== HOME)) {
    const message = truncateMessage(
      `The ledger is stored in ${now}. A replica cannot use the external store: ${storeError}`,
    );
    return { type, status: 'False', reason: 'StoreUnusable', message };
  }
  if (isRehearsal) return { type, status: 'False', ...rehearsed({ now, wanted }, spec, areReady ? users : 0) };
  if (now === wanted) return { type, status: 'True', reason: 'InPlace', message: `The ledger is stored in ${now}.` };
  const message =
    areReady || now !== HOME
      ? `Migrating the ledger from ${now} to ${wanted}.`
      : `The ledger will be migrated from ${now} to ${wanted} when all replicas are configured for the new store.`;
  return { type, status: 'False', reason: 'Moving', message };
}

function rehearsed(
  { now, wanted }: Pick<Placement, 'now' | 'wanted'>,
  { replicas, counters }: SequenceCounter['spec'],
  users: number,
): Pick<ConditionInput, 'reason' | 'message'> {
  if (now !== HOME) {
    const message = `The ledger remains in ${now}. spec.store.rehearse can only test a migration from the Lease store, because replicas connect to one external store at a time.`;
    return { reason: 'NotRehearsed', message };
  }
  if (users < replicas || replicas === 0) {
    return {
      reason: 'Rehearsing',
      message: `Migration dry run: ${users} of ${replicas} replicas have successfully tested ${wanted}. The ledger is not migrated.`,
    };
  }
  const what = counters.length === 1 ? 'one counter' : `${counters.length} counters`;
  const message = `All replicas can use ${wanted}. Remove spec.store.rehearse to migrate the ledger of ${what} to that store.`;
  return { reason: 'Rehearsed', message };
}
