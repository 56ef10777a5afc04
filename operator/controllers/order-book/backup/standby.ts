import type { OrderBook } from '@sluice/api';
import {
  backupErrors,
  bookRequests,
  currentHistory,
  leaderDirectives,
  leaderReport,
  memberReport,
} from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import { describeProblem } from '../../children/backup-report.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Observed } from '../observed.ts';
import { type Recovery, type Restored, recoveryId, restoredIn } from './recovery.ts';

// A standby is a restore whose init container keeps following the backups until it is promoted. That container writes the
// fence, and the members of the former primary enforce it. The operator only relays the request and reports.

/** A running primary advances its backups at least every 30 seconds, even while it is idle. */
const STALE_MS = 300_000;

interface NotReady {
  readonly reason: string;
  readonly message: string;
}

export interface StandbyState extends NotReady {
  /** The state that the standby has reached. */
  readonly position: Restored | undefined;
  /** The operator's annotations for the leader Lease. */
  readonly annotations: Readonly<Record<string, string>>;
}

/** Returns the state of a standby, or undefined if the order book is not one or has been promoted. */
export function assessStandby({ book, lease }: Observed, recovery: Recovery, nowMs: number): StandbyState | undefined {
  if (book.spec.bootstrap?.recovery.standby !== true || recovery.status?.phase === 'Completed') return undefined;
  const uid = currentHistory(book);
  const isRequested = bookRequests.read(book).promote === uid;
  const { position, problem } = readStandby(book, lease);
  const state = ({ reason, message }: NotReady): StandbyState => ({
    reason,
    message,
    position,
    annotations: isRequested ? leaderDirectives.write({ promote: uid }) : {},
  });
  if (problem?.code === backupErrors.fenced)
    return state({ reason: 'AlreadyPromoted', message: describeProblem(problem) });
  if (problem !== undefined) return state({ reason: 'StandbyFails', message: describeProblem(problem) });
  if (isRequested)
    return state({ reason: 'Promoting', message: 'Fencing the primary and restoring its last backups.' });
  if (position?.time === undefined)
    return state({ reason: 'Progressing', message: 'Reading the backups of the primary.' });
  if (nowMs - Date.parse(position.time) > STALE_MS) {
    const message = `The standby has not advanced since ${position.time}. Check that the primary is running and still backs up to this target with UID ${position.uid}.`;
    return state({ reason: 'StandbyStale', message });
  }
  return state({ reason: 'Standby', message: 'The standby follows the backups of its primary and accepts no orders.' });
}

/** Returns why the order book rejects commands, if its leader enforces a fence. */
export function fenced(lease: Lease | undefined): NotReady | undefined {
  const location = leaderReport.read(lease).fencedLocation;
  if (location === undefined) return undefined;
  const message = `The order book rejects all commands, because a standby was promoted from its backups, ${location}.`;
  return { reason: 'Fenced', message: truncateMessage(message) };
}

/** Returns why the order book rejects commands, if its leader waits for a check of the fences. */
export function checkingFence({ members }: Observed, leader: string): NotReady | undefined {
  const own = members.find(({ metadata }) => metadata.name === leader);
  if (memberReport.read(own).checkRequest === undefined) return undefined;
  const message =
    'The order book rejects commands until its backup pod has checked that no standby was promoted while it was down.';
  return { reason: 'CheckingFence', message };
}

/** Returns the standby's report, and ignores one about an earlier `spec.bootstrap`. */
function readStandby(book: OrderBook, lease: Lease | undefined) {
  const { standby } = leaderReport.read(lease);
  const report = standby?.recoveryId === recoveryId(book) ? standby : undefined;
  return { position: restoredIn(report?.position), problem: report?.problem };
}
