import type { ConnectionOutcomes } from '@sluice/api';
import {
  DRAIN_COMPLETE,
  finalReport,
  ignoredSigtermSeconds,
  outcomesText,
  SKIPPED_ANNOTATION,
  severedCount,
  sigtermIgnoredText,
  unhookedText,
} from '@sluice/drain';
import type { EventInput, Pod } from '@sluice/runtime';

const action = 'Drain';

/** Returns a warning if the pod or a container lacks the agent. It is the same for all pods, so they are aggregated. */
export function skippedEvents(pod: Pod): EventInput[] {
  const note = unhookedText(pod);
  if (note !== undefined) return [{ type: 'Warning', reason: 'DrainLimited', action, note }];
  const why = pod.metadata.annotations?.[SKIPPED_ANNOTATION];
  return why === undefined
    ? []
    : [{ type: 'Warning', reason: 'DrainSkipped', action, note: `A pod was created without the drain agent. ${why}` }];
}

/** Returns the events for a pod that has been removed. */
export function completionEvents(pod: Pod, outcomes: ConnectionOutcomes): EventInput[] {
  const { name } = pod.metadata;
  const { podsWithoutReport } = outcomes;
  const { notDrainedPorts, clients } = finalReport(pod) ?? {};
  const ports = notDrainedPorts === undefined ? '' : ` (${notDrainedPorts.join(', ')})`;
  const holders = clients?.map(({ address, port }) => `${address} on port ${port}`).join(', ');
  const held = holders === undefined ? '' : ` The drain was held by ${holders}.`;
  const note = `Pod ${name} terminated${podsWithoutReport > 0 ? ' without a drain report' : ''}. Its connections: ${outcomesText(outcomes)}${ports}.${held}`;
  const events: EventInput[] = [
    { type: severedCount(outcomes) > 0 ? 'Warning' : 'Normal', reason: DRAIN_COMPLETE, action, note },
  ];
  const seconds = ignoredSigtermSeconds(pod);
  if (seconds !== undefined)
    events.push({ type: 'Warning', reason: 'SigtermIgnored', action, note: sigtermIgnoredText(name, seconds) });
  return events;
}
