import type { Explanation } from '../../framework/checks.ts';
import type { Model } from '../assess.ts';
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

/** Returns how far the dry run of a migration has got. */
export function explainRehearsal({ counter, placement, replicas, rollout, reports }: Model): Explanation {
  const { current, wanted } = placement;
  if (current.type !== 'Lease') {
    const message = `The ledger remains in ${current.name}. spec.store.rehearse can only test a migration from the Lease store, because replicas connect to one external store at a time.`;
    return { reason: 'NotRehearsed', message };
  }
  const tested = rollout.complete ? reports.usable.filter((name) => name === wanted.name).length : 0;
  if (tested < replicas || replicas === 0) {
    const message = `Migration dry run: ${tested} of ${replicas} replicas have successfully tested ${wanted.name}. The ledger is not migrated.`;
    return { reason: 'Rehearsing', message };
  }
  const { length } = counter.spec.counters;
  const what = length === 1 ? 'one counter' : `${length} counters`;
  const message = `All replicas can use ${wanted.name}. Remove spec.store.rehearse to migrate the ledger of ${what} to that store.`;
  return { reason: 'Rehearsed', message };
}
