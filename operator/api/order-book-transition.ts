import { historyUid } from './order-book-backup.ts';
import { choice, decimal64, integer, object, optional, text, time } from './schema.ts';

export const transitionStatus = object(
  'Progress of a restore in place or a demotion. Both replace the data of the order book from backups.',
  {
    type: choice('What was requested.', ['Restore', 'Demotion']),
    id: text('Identifies the attempt.', { max: 32 }),
    phase: choice(
      'Current step. Removing the annotation withdraws the request until the phase is DeletingVolumes. A demoted order book stays in Recovering until it is promoted.',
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
  },
);
