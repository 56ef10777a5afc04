import type { SequenceCounter } from '@sluice/api';
import { HOME, ledgerKeys, type StoreSettings } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';

// The ledger is kept in its Lease or in an external store, and the replicas migrate it. The operator has no access to
// external stores. It configures the replicas, sets the destination, and reads the ledger's current location from the
// Lease.

export interface ExternalStore {
  readonly type: StoreSettings['type'];
  /** The name in annotations and messages, such as `Postgres/logins/sluice_ledger`. */
  readonly name: string;
  readonly secretName: string;
  readonly table?: string | undefined;
}

export const inLease = { type: 'Lease', name: HOME } as const;
export type Location = typeof inLease | ExternalStore;

/** The current and the desired location of the ledger. */
export interface Placement {
  readonly current: Location;
  readonly wanted: Location;
  /** The external store that the replicas currently need. A migration between two stores passes through the Lease. */
  readonly externalStore: ExternalStore | undefined;
  readonly isPlaced: boolean;
  /** Whether the replicas only test the desired store, without migrating the ledger. */
  readonly isRehearsal: boolean;
  /** Whether the ledger is to be migrated out of an external store. */
  readonly isLeaving: boolean;
}

/** The replicas write the location in the Lease, followed by an ID, so it is validated. */
const SUCCESSOR =
  /^(?<name>(?<type>Postgres|Redis|Etcd)\/(?<secretName>[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?)(\/(?<table>[a-z_][a-z0-9_]{0,54}))?) [^ ]*$/;

export function placementOf({ spec: { store } }: SequenceCounter, ledger: Lease | undefined): Placement {
  const successor = ledger?.metadata.annotations?.[ledgerKeys.successor] ?? '';
  const current = (SUCCESSOR.exec(successor)?.groups as ExternalStore | undefined) ?? inLease;
  const wanted = specifiedLocation(store);
  const externalStore = [current, wanted].find((location) => location.type !== 'Lease');
  const isPlaced = current.name === wanted.name;
  const isRehearsal = store.rehearse === true && !isPlaced;
  const isLeaving = current.type !== 'Lease' && !isPlaced && !isRehearsal;
  return { current, wanted, externalStore, isPlaced, isRehearsal, isLeaving };
}

function specifiedLocation({ postgres, redis, etcd }: SequenceCounter['spec']['store']): Location {
  if (postgres) return { ...postgres, type: 'Postgres', name: `Postgres/${postgres.secretName}/${postgres.table}` };
  if (redis) return { ...redis, type: 'Redis', name: `Redis/${redis.secretName}` };
  return etcd ? { ...etcd, type: 'Etcd', name: `Etcd/${etcd.secretName}` } : inLease;
}
