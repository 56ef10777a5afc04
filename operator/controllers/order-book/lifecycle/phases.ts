import type { BookPhase } from '@sluice/api';
import { checkingFence } from '../backup/standby.ts';
import { hibernated } from '../hibernation.ts';
import type { Facts, Lifecycle } from '../model.ts';
import type { Effective } from '../observed.ts';
import { storedPhase, type Transition } from '../transition/state.ts';
import { isDeletionDue } from './deletion.ts';
import type { Explanation } from './explanation.ts';
import { dataStop, pendingMembers, podProblem, serving, volumeFull } from './members-state.ts';

export interface PhaseRule {
  readonly phase: BookPhase;
  readonly meaning: string;
  /** The phases that usually follow, with the event that leads to each. A fault can lead to any phase. */
  readonly next: Readonly<Partial<Record<BookPhase, string>>>;
  /** Returns undefined unless the order book is in this phase. */
  readonly explain: (observed: Effective, facts: Facts, nowMs: number) => Explanation | undefined;
}

/** The values of `status.phase`. An order book is in the phase of the first rule that applies. */
export const phaseRules: readonly PhaseRule[] = [
  {
    phase: 'Deleting',
    meaning: 'The operator applies `spec.deletionPolicy` to the volumes, and releases the resource.',
    next: {},
    explain: (observed, _, nowMs) =>
      isDeletionDue(observed, nowMs)
        ? { reason: 'Progressing', message: 'The order book is being deleted.' }
        : undefined,
  },
  {
    phase: 'Rejected',
    meaning: 'The spec is not accepted. The pods keep running the last accepted one.',
    next: { Progressing: 'spec corrected' },
    explain: (_, { rejection }) => rejection,
  },
  {
    phase: 'DeletingVolumes',
    meaning: 'The members stop, and their volumes are deleted.',
    next: { Restoring: 'after a restore request', Standby: 'after a demotion' },
    explain: inStep('DeletingVolumes'),
  },
  {
    phase: 'Closing',
    meaning: 'A restore in place closes the backup history, so that no standby can be promoted from it.',
    next: { DeletingVolumes: 'history closed', Fenced: 'standby promoted first' },
    explain: inStep('Closing'),
  },
  {
    phase: 'Hibernated',
    meaning: 'The pods are stopped, and the volumes are kept.',
    next: { Progressing: 'wake' },
    explain: ({ book }, { idleness }) => {
      const { status, message = '' } = hibernated(book, idleness) ?? {};
      return status === 'True' ? { reason: 'Hibernated', message } : undefined;
    },
  },
  {
    phase: 'Fenced',
    meaning: 'Another order book has taken over the history. The members reject all commands.',
    next: { Pausing: 'demote' },
    explain: (_, { fence, transition }) => (transition.isFollowing === true ? undefined : fence),
  },
  {
    phase: 'DataLost',
    meaning: 'The volumes lack acknowledged commands, or may. The members wait for a decision.',
    next: { Closing: 'restore', Progressing: 'loss accepted' },
    explain: dataStop,
  },
  {
    phase: 'Pausing',
    meaning: 'The members reject commands, and the last ones are archived and published.',
    next: { Closing: 'restore', Demoted: 'demote', CheckingFence: 'request withdrawn' },
    explain: inStep('Pausing'),
  },
  {
    phase: 'Demoted',
    meaning: 'The backups hold the last command. The order book waits for the promotion of its standby.',
    next: { DeletingVolumes: 'standby promoted' },
    explain: inStep('Demoted'),
  },
  {
    phase: 'Promoting',
    meaning: 'The standby waits for the lease of its primary to expire, and restores the last backups.',
    next: { Restoring: 'primary fenced' },
    explain: (observed, { standby }) =>
      standby?.isPromoting === true ? (podProblem(observed, true) ?? standby) : undefined,
  },
  {
    phase: 'Standby',
    meaning: 'One pod follows the backups of a primary, and accepts no orders.',
    next: { Promoting: 'promote' },
    explain: (observed, { standby }) => standby && (podProblem(observed, true) ?? standby),
  },
  {
    phase: 'Restoring',
    meaning: 'The first member restores backups and starts. The others follow.',
    next: { Progressing: 'first member serves' },
    explain: (observed, { recovery }) => (recovery.isRunning ? pendingMembers(observed) : undefined),
  },
  {
    phase: 'VolumeFull',
    meaning: 'The leader rejects orders until its volume has free space.',
    next: { Serving: 'volume expanded' },
    explain: volumeFull,
  },
  {
    phase: 'CheckingFence',
    meaning: 'The leader rejects commands until the backup pod has checked that no standby was promoted.',
    next: { Serving: 'no fence', Fenced: 'fence found' },
    explain: (observed, { leader }) => leader && checkingFence(observed, leader.metadata.name),
  },
  {
    phase: 'Progressing',
    meaning: 'Members are starting or being replaced. The order book may accept orders meanwhile.',
    next: { CheckingFence: 'cold start', Serving: 'members ready' },
    explain: (observed, facts) => {
      const state = serving(observed, facts);
      return state.reason === 'LeaderServes' ? undefined : state;
    },
  },
  {
    phase: 'Serving',
    meaning: 'All members run the spec, and the leader accepts orders.',
    next: {
      Progressing: 'spec changed',
      Rejected: 'invalid spec',
      Pausing: 'restore or demote',
      Hibernated: 'hibernate',
      Fenced: 'standby promoted',
      VolumeFull: 'volume full',
    },
    explain: serving,
  },
];

export function lifecycleOf(observed: Effective, facts: Facts, nowMs: number): Lifecycle {
  for (const { phase, explain } of phaseRules) {
    const explanation = explain(observed, facts, nowMs);
    if (explanation !== undefined) return { phase, reason: explanation.reason, message: explanation.message };
  }
  throw new Error('the last phase applies to every order book');
}

function inStep(step: Transition['step']): PhaseRule['explain'] {
  return ({ book: { state } }, { transition }) => {
    if (state.step !== step) return undefined;
    return { reason: storedPhase(state), message: transition.explanation?.message ?? 'The request was withdrawn.' };
  };
}
