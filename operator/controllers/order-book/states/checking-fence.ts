import { backupReport, memberReport, type ValuesOf } from '@sluice/contract';
import type { Explanation } from '../../framework/checks.ts';
import type { Model } from '../assess.ts';
import { conflictOf, explainConflict } from '../backup/earlier-history.ts';
import { named } from '../members/pods.ts';
import type { Phase } from './state.ts';

/** CheckingFence: the leader rejects commands until the backup pod has checked that no standby was promoted. */
export function detectCheckingFence({ book, members, leader }: Model): Phase | undefined {
  if (leader === undefined) return undefined;
  const member = memberReport.read(named(members, leader));
  const hasRequested = member.checkRequest !== undefined;
  // A leader that is still paused for a withdrawn request needs a check next.
  const isWaiting = book.spec.backup ? hasRequested || member.paused : hasRequested && member.knowsStandby;
  return isWaiting ? { phase: 'CheckingFence', member } : undefined;
}

export function explainCheckingFence(model: Model, member: ValuesOf<typeof memberReport>): Explanation {
  if (model.book.spec.backup === undefined) {
    const message =
      'The order book rejects commands, because a standby has followed the data on its volumes, and it has no spec.backup in which to see a promotion. Set spec.backup.target back. You can remove it afterward.';
    return { reason: 'CheckingFence', message };
  }
  const conflict = conflictOf(model);
  if (conflict !== undefined) return explainConflict(model, conflict);
  const fact = member.hasOwnData === false ? 'its name has no earlier history' : 'no standby was promoted';
  const waiting = `The order book rejects commands until its backup pod has checked that ${fact}.`;
  const condition = member.hasOwnData === false ? fact : 'no standby was or will be promoted';
  const action = member.fenceTimeoutSeconds
    ? 'set spec.backup.fenceTimeoutSeconds to 0, or remove spec.backup if a member has restarted'
    : 'remove spec.backup';
  const remedy = ` That check fails; see the BackedUp condition. To accept orders without the check, make sure that ${condition}, and ${action}.`;
  const hasFailed = backupReport.read(model.backup.lease).failedRequests !== undefined;
  return { reason: 'CheckingFence', message: hasFailed ? waiting + remedy : waiting };
}
