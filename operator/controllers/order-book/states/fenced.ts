import type { OrderBook } from '@sluice/api';
import { backupReport, bookRequests, leaderReport, memberReport } from '@sluice/contract';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Model } from '../assess.ts';
import { conflictOf, undoCommand } from '../backup/earlier-history.ts';
import { readReport } from '../members/leader-report.ts';
import type { Observed } from '../observed.ts';
import { runsPreviousRelease } from '../spec/previous-release.ts';
import type { Evidence, Fence, Phase } from './state.ts';

// Fenced: another order book has taken over the history. The members enforce that themselves, and the operator reports it.

export function detectFenced(_: Model, { fence, transition }: Evidence): Phase | undefined {
  return fence === undefined || transition.isFollowing === true ? undefined : { phase: 'Fenced', fence };
}

/**
 * Returns why the order book rejects commands, if its leader enforces a fence or did so last. Members that `lackData`
 * have no leader, so their own reports and the backup pod's count.
 */
export function findFence(observed: Observed, lackData: boolean): Fence | undefined {
  const { book, lease, members, backup } = observed;
  // The leader's report is then about volumes that are gone, and the choice of a history replaces a demotion.
  if (lackData && conflictOf(observed)?.type === 'EarlierHistory') return undefined;
  const { isFenced, fenceLocation, fenceCheck } = backupReport.read(backup.lease);
  const checked = isFenced === true ? fenceLocation : fenceCheck?.writer?.replacedLocation;
  const latched = members.map((one) => memberReport.read(one).fencedLocation).find((one) => one !== undefined);
  const location = (lackData ? (checked ?? latched) : undefined) ?? leaderReport.read(lease).fencedLocation;
  if (location === undefined) return undefined;
  const { name, namespace } = book.metadata;
  if (book.spec.backup === undefined) {
    const message = `The order book rejects all commands, because it was fenced in ${location}. Set spec.backup.target back, and this message then shows how to continue.`;
    return { kind: 'Fenced', message: truncateMessage(message) };
  }
  if (isFenced === false) {
    if (lackData) return fenceMissing(book, location, book.status?.backup?.lastSequence ?? '0');
    return fenceMissing(book, location, readReport(lease)?.sequence ?? '<last command>');
  }
  const cause =
    fenceCheck?.writer?.isSuperseded === true ? 'a restore in place has closed' : 'a standby was promoted from';
  const taken = BigInt(fenceCheck?.successor?.sequence ?? Number.MAX_SAFE_INTEGER);
  const isAhead = BigInt(readReport(lease)?.sequence ?? 0) > taken;
  const demotion = isAhead ? 'For the steps to make it a standby' : 'To make it a standby';
  const missing = isAhead ? ` Its volumes hold the only copy of the commands after ${taken}.` : '';
  const message = `The order book rejects all commands, because ${cause} its backups, ${location}.${missing} If its successor no longer exists, ${howToRemoveFence(observed)}, and this message then shows how to resume. ${demotion}, run: kubectl sluice book demote ${name} -n ${namespace}`;
  return { kind: 'Fenced', message: truncateMessage(message) };
}

export function howToRemoveFence({ book, backup }: Observed): string {
  if (runsPreviousRelease(book)) return 'upgrade this one';
  const id = backupReport.read(backup.lease).fenceCheck?.writer?.fenceId;
  if (id === undefined) return 'wait until the backup pod has read the fence';
  return `set the annotation ${bookRequests.keyOf('removeFence')}=${id}`;
}

function fenceMissing(book: OrderBook, location: string, sequence: string): Fence {
  const remedy =
    sequence === '0'
      ? 'It has no commands that a restore in place could return to. Delete it and its PersistentVolumeClaims, and apply its manifest again to choose a history.'
      : `If the promoted order book still exists, delete this one and its PersistentVolumeClaims, and recreate it as a standby. To undo the promotion and give up its orders, run: ${undoCommand(book, sequence)}`;
  const message = `The order book rejects all commands, because it was fenced in ${location}. The backup target no longer shows that fence. ${remedy}`;
  return { kind: 'FenceMissing', message: truncateMessage(message) };
}
