import { historyUid } from './order-book-backup.ts';
import { choice, decimal64, flag, integer, listOf, object, optional, text, time } from './schema.ts';

/** The phases of an order book's lifecycle. Each is a state of the controller, in order of precedence. */
export const bookPhases = [
  'Deleting',
  'Rejected',
  'DeletingVolumes',
  'Closing',
  'Hibernated',
  'Fenced',
  'DataLost',
  'Pausing',
  'Demoted',
  'Promoting',
  'Standby',
  'Restoring',
  'VolumeFull',
  'CheckingFence',
  'Progressing',
  'Serving',
] as const;

export type BookPhase = (typeof bookPhases)[number];

export const phaseStatus = choice(
  'Phase of the lifecycle, which determines what the operator does. The Ready condition gives the details.',
  bookPhases,
);

export const transitionStatus = object(
  'Progress of a restore in place or a demotion. Both replace the data of the order book from backups.',
  {
    type: choice('What was requested.', ['Restore', 'Demotion']),
    id: text('Identifies the attempt.', { max: 32 }),
    phase: choice(
      'Current step. Removing the annotation withdraws the request until closing is set or the phase is DeletingVolumes. A demoted order book stays in Recovering until it is promoted.',
      ['Checking', 'Pausing', 'Demoted', 'DeletingVolumes', 'Recovering'],
    ),
    replaces: historyUid('UID of the backups that hold the state before the transition.'),
    timeline: integer('Timeline that the transition starts.', { min: 2, max: 999_999 }),
    source: optional(
      object('The backups from which the new state comes.', {
        folder: text('Directory in the backup target, as <namespace>/<name>/<uid>.', { max: 192 }),
        toSequence: optional(decimal64('Sequence number of the last command to restore.')),
        toTime: optional(time('Point in time to restore to.')),
      }),
    ),
    closing: optional(
      flag(
        'Whether the backups are being closed, which ends the step Pausing of a restore. The request can then no longer be withdrawn.',
      ),
    ),
    warnings: optional(
      listOf(text('One consequence.', { max: 1024 }), 'Consequences of the restore, such as blocked accounts.', {
        max: 8,
      }),
    ),
  },
);
