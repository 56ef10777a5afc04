import { inLease, type Location, type Placement } from './location.ts';

/** Returns where the replicas should migrate the ledger next. `areReady` means that all are configured for the store. */
export function destinationOf({ current, wanted, isRehearsal, isLeaving }: Placement, areReady: boolean): Location {
  if (isLeaving) return inLease;
  return areReady && !isRehearsal ? wanted : current;
}

/** Returns a message if the spec moves the ledger out of a store that no replica can use. An advance abandons that store. */
export function findUnreachableStore(
  { current, wanted, isLeaving }: Placement,
  reports: Record<'store' | 'usable', readonly string[]>,
): string | undefined {
  if (!isLeaving || reports.store.length === 0 || reports.usable.includes(current.name)) return undefined;
  return `The ledger cannot be migrated from ${current.name} to ${wanted.name}, because no replica can use ${current.name}.`;
}
