import type { SequenceCounterStatus } from '@sluice/api';
import { degraded } from '../../children/degraded.ts';
import { exposedThroughPolicy, keptConditions } from '../../children/exposure.ts';
import { selectorText } from '../../children/labels.ts';
import type { IdleState } from '../../framework/idle.ts';
import { setConditionsWithKstatus } from '../../framework/kstatus.ts';
import { channelStatus, upToDate } from '../../framework/release-channel.ts';
import { statefulConditions, unchangedVersion } from '../../framework/stateful-kind.ts';
import type { Model } from '../assess.ts';
import { counterLabels } from '../spec/labels.ts';
import type { NumbersStatus } from './high-water.ts';
import { ledgerPlaced, ledgerRegressed } from './ledger-conditions.ts';
import { ready } from './ready.ts';

/** The largest replica count that the status schema allows. A user may have scaled the StatefulSet beyond it. */
const MAX_PODS = 10_000;

export function statusOf(model: Model, numbers: NumbersStatus, idle: IdleState, nowMs: number): SequenceCounterStatus {
  const { counter, state, placement, rollout, exposure, channelState } = model;
  const { metadata, spec, status } = counter;
  const generation = metadata.generation ?? 1;
  const own = [
    ready(model),
    ledgerPlaced(model),
    exposedThroughPolicy(exposure, model.isolation, spec.networkPolicy),
    ledgerRegressed(model),
    upToDate(counter, channelState),
    degraded(model.currentMembers.map((lease) => [lease.metadata.name, lease])),
  ].filter((one) => one !== undefined);
  const conditions = statefulConditions(counter, model, 'take numbers', own);
  const stalled = 'regression' in state ? [state.regression.reason] : [];
  const kept = keptConditions(counter, exposure)?.filter(
    ({ type }) => !['UpToDate', 'Degraded'].includes(type) || conditions.some((one) => one.type === type),
  );
  const isRolledOut = rollout.complete && rollout.replicas > 0;
  const version = isRolledOut ? model.version : unchangedVersion(counter, model.statefulSet, model.images);
  // `Gapless` replicas keep reserving blocks until `status.ordering` changes.
  const isOrderingProvided = rollout.complete && (spec.ordering !== 'Gapless' || placement.isPlaced);
  const ordering = isOrderingProvided ? spec.ordering : status?.ordering;
  return {
    observedGeneration: generation,
    conditions: setConditionsWithKstatus(kept, [...conditions, idle.condition], { stalled }, { generation, nowMs }),
    replicas: Math.min(rollout.replicas, MAX_PODS),
    readyReplicas: Math.min(rollout.readyReplicas, MAX_PODS),
    selector: selectorText(counterLabels(metadata.name)),
    ...(version !== undefined && { version }),
    ...channelStatus(channelState),
    ...(model.content !== undefined && { store: placement.current.name }),
    ...(ordering !== undefined && { ordering }),
    ...(exposure.claim !== undefined && { exposed: exposure.claim }),
    ...numbers,
    ...(idle.activity !== undefined && { activity: idle.activity }),
  };
}
