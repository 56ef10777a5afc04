import type { Explanation } from '../../framework/checks.ts';
import type { Model } from '../assess.ts';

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
