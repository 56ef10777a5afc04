import { type Exposure, exposureBefore, exposureOf } from '../children/exposure.ts';
import { hasPolicy, isolationOf } from '../children/network-policy.ts';
import type { Rejection } from '../framework/acceptance.ts';
import { type ChannelState, DATA_VERSION_ANNOTATION, followChannel } from '../framework/release-channel.ts';
import { type StatefulModel, statefulRejection } from '../framework/stateful-kind.ts';
import type { ChildrenInput } from './children/input.ts';
import { countMembers, desiredReplicas } from './children/replica-count.ts';
import { type Rollout, rolloutOf } from './children/rollout.ts';
import { storeKeyOf } from './ledger/binding.ts';
import { defaultCounterOf } from './ledger/fixed-settings.ts';
import { placementOf } from './ledger/location.ts';
import type { Observed } from './observed.ts';
import { type Evidence, readEvidence } from './state/evidence.ts';
import { type LedgerState, type SoundLedger, step } from './state/step.ts';
import { counterRejection } from './validation.ts';

/** The observed state and the facts derived from it. Each is computed once, and `plan` decides based on them. */
export interface Model extends Observed, Evidence, StatefulModel, Omit<ChildrenInput, 'image'> {
  readonly state: LedgerState;
  /** The ledger, if the counter may issue numbers from it. */
  readonly trusted: SoundLedger | undefined;
  readonly rollout: Rollout;
  /** The state of the release channel. Undefined if the version comes from `spec.version`. */
  readonly channelState: ChannelState | undefined;
  readonly exposure: Exposure;
}

/**
 * Derives the model from the observed state, without side effects. `earlierRejection` is the reason why a previous plan,
 * computed without it, could not be applied.
 */
export function assess(observed: Observed, nowMs: number, earlierRejection?: Rejection): Model {
  const { counter, ledger, statefulSet, images } = observed;
  const dataVersions = [ledger?.metadata.annotations?.[DATA_VERSION_ANNOTATION]];
  const channelState = followChannel(counter, { ...observed, dataVersions }, nowMs);
  const version = channelState?.version ?? counter.spec.version;
  const image = images[version];
  const { externalStore } = placementOf(counter, ledger);
  const replicas = desiredReplicas(observed, version, externalStore !== undefined);
  const evidence = readEvidence(observed, replicas);
  const state = step(evidence);
  const rejection =
    earlierRejection ?? statefulRejection(counter, statefulSet, images, version) ?? counterRejection(evidence, version);
  const isTrusted = state.kind === 'Bound' || (state.kind === 'Retained' && rejection === undefined);
  const desired = {
    ...observed,
    version,
    replicas,
    memberCount: countMembers(observed, replicas, evidence.content?.highs),
    externalStore,
    storeKey: storeKeyOf(counter, ledger),
    defaultCounter: defaultCounterOf(counter, ledger),
  };
  return {
    ...desired,
    ...evidence,
    state,
    trusted: isTrusted ? state : undefined,
    rejection,
    image,
    rollout: rolloutOf(observed, image === undefined ? undefined : { ...desired, image }),
    channelState,
    exposure: rejection === undefined ? exposureOf({ ...observed, primary: counter, nowMs }) : exposureBefore(counter),
    isolation: isolationOf(counter),
    hasPolicy: hasPolicy(counter, observed.networkPolicy),
  };
}
