import type { ConnectionOutcomes } from '@sluice/api';
import {
  DRAIN_COMPLETE,
  ignoredSigtermSeconds,
  outcomesText,
  SKIPPED_ANNOTATION,
  sigtermIgnoredText,
} from '@sluice/drain';
import type { EventInput, Pod } from '@sluice/runtime';

const action = 'Drain';

/** Returns a warning if admission created the pod without the agent. It is the same for all pods, so they are aggregated. */
export function skippedEvents({ metadata }: Pod): EventInput[] {
  const why = metadata.annotations?.[SKIPPED_ANNOTATION];
  return why === undefined
    ? []
    : [{ type: 'Warning', reason: 'DrainSkipped', action, note: `A pod was created without the drain agent. ${why}` }];
}

/** Returns the events for a pod that has been removed. */
export function completionEvents(pod: Pod, outcomes: ConnectionOutcomes): EventInput[] {
  const { name } = pod.metadata;
  const { severedByDeadline, severedByNode, podsWithoutReport } = outcomes;
  const note = `Pod ${name} terminated${podsWithoutReport > 0 ? ' without a drain report' : ''}. Its connections: ${outcomesText(outcomes)}.`;
  const events: EventInput[] = [
    { type: severedByDeadline + severedByNode > 0 ? 'Warning' : 'Normal', reason: DRAIN_COMPLETE, action, note },
  ];
  const seconds = ignoredSigtermSeconds(pod);
  if (seconds !== undefined)
    events.push({ type: 'Warning', reason: 'SigtermIgnored', action, note: sigtermIgnoredText(name, seconds) });
  return events;
}
