import { isPreviousRelease, type SequenceCounter } from '@sluice/api';
import { isUpdating } from '../children/stateful-set-update.ts';
import { requestedImage } from '../children/workload-container.ts';
import type { Observed } from './observe.ts';
import { placementOf } from './placement.ts';

/**
 * Adds a second replica while a single one is upgraded from the previous release. This release may refuse the URL of
 * the external store, which the operator cannot read, and a StatefulSet replaces the first pod only once the second is
 * ready.
 */
export function withUpgradeReplica(
  counter: SequenceCounter,
  { statefulSet, ledger, images }: Observed,
): SequenceCounter {
  const { replicas, version } = counter.spec;
  const hasStore = placementOf(counter, ledger).externalStore !== undefined;
  if (replicas !== 1 || !hasStore || isPreviousRelease(version)) return counter;
  const running = requestedImage(statefulSet);
  const isStarting =
    running !== images[version] && Object.keys(images).some((one) => isPreviousRelease(one) && images[one] === running);
  const isUnderWay = statefulSet?.spec?.replicas === 2 && isUpdating(statefulSet);
  return isStarting || isUnderWay ? { ...counter, spec: { ...counter.spec, replicas: 2 } } : counter;
}
