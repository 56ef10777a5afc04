import { choice, listBy, listOf, object, type Static, text, time } from './schema.ts';

/** The number of readiness losses of one member that make its node suspect. */
export const SUSPECT_READINESS_LOSSES = 3;

export const readinessLosses = listOf(
  time('Time at which the pod became unready.'),
  'Most recent times, within 10 minutes, at which the member’s pod became unready while all other members stayed ready.',
  { max: SUSPECT_READINESS_LOSSES },
);

export const suspectNodes = listBy(
  'node',
  object('A node that shows signs of failure.', {
    node: text('Name of the node.', { max: 253 }),
    reason: choice('The signal that was observed.', ['SlowDisk', 'DiskErrors', 'ReadinessFlapping']),
    evidence: text('The observation, with the member that it concerns.', { max: 512 }),
    lastObservedTime: time('Time at which the signal was last observed, to within a minute.'),
  }),
  'Nodes on which a member showed signs of a node failure in the last 10 minutes.',
  { max: 9 },
);

export type SuspectNode = Static<typeof suspectNodes>[number];
