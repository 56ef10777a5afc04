import type { OrderBook } from './order-book.ts';

// What must hold before an operation pauses, fences or deletes anything. The operator enforces these checks, and the
// plugin shows them.

export type BookOperation = 'restore' | 'demote' | 'promote';

/** What can stop an order book or a standby from serving. */
export const bookStops = [
  'Fenced',
  'FenceMissing',
  'HistoryLost',
  'DataLost',
  'DataLossAccepted',
  'QuorumLost',
  'RestoreUnverified',
  'StandbyFails',
  'StandbyUnconfirmed',
  'AlreadyPromoted',
] as const;

export interface BookStop {
  readonly kind: (typeof bookStops)[number];
  readonly message: string;
}

/** Each problem is a message, and is undefined if there is none. */
export interface PreflightInput {
  readonly book: OrderBook;
  readonly stop: BookStop | undefined;
  readonly specProblem: string | undefined;
  readonly storageClassProblem: string | undefined;
  readonly backupProblem: string | undefined;
  readonly publishProblem: string | undefined;
  readonly readyReplicas: number;
  /** Why a member's pod cannot run, if that is known. */
  readonly podProblem?: string | undefined;
  /** Whether the user accepts that a promotion may not stop the primary. */
  readonly acceptsUnconfirmed?: boolean | undefined;
}

export interface PreflightCheck {
  readonly name: string;
  /** Why the check fails. Undefined if it passes. */
  readonly problem: string | undefined;
  /** Whether a user must solve the problem. Otherwise the operation waits for it to pass. */
  readonly needsUser: boolean;
}

/** Returns the checks that apply to `operation`, in the order in which their problems are reported. */
export function preflight(operation: BookOperation, input: PreflightInput): PreflightCheck[] {
  const { book, stop, readyReplicas, podProblem = '' } = input;
  const stoppedBy = (...kinds: BookStop['kind'][]): string | undefined =>
    stop !== undefined && kinds.includes(stop.kind) ? stop.message : undefined;
  const required = (name: string, problem: string | undefined): PreflightCheck => ({ name, problem, needsUser: true });
  const awaited = (name: string, problem: string | undefined): PreflightCheck => ({ name, problem, needsUser: false });

  const checks = [
    required('The spec is accepted', input.specProblem),
    required('The StorageClass exists', input.storageClassProblem),
  ];
  if (operation === 'promote') {
    const problem = stoppedBy('StandbyFails', 'AlreadyPromoted');
    checks.push(required('The standby follows the backups, and the spec fits them', problem));
    const unconfirmed = input.acceptsUnconfirmed === true ? undefined : stoppedBy('StandbyUnconfirmed');
    return unconfirmed === undefined
      ? checks
      : [...checks, required('The primary has acknowledged the standby', unconfirmed)];
  }
  checks.push(required('No data loss awaits a decision', stoppedBy('QuorumLost', 'RestoreUnverified')));
  if (operation === 'restore') checks.push(required('No standby was promoted', stoppedBy('Fenced')));
  // Members without data have nothing to pause, publish or archive.
  if (stop?.kind === 'DataLost') return checks;
  const { replicas, publish } = book.spec;
  const unready = `${readyReplicas} of ${replicas} members are ready. ${podProblem}`.trim();
  checks.push(awaited('All members are ready', readyReplicas < replicas ? unready : undefined));
  // The backups of a fenced order book are closed, and it has no trading left to protect.
  if (stop?.kind === 'Fenced' || (stop?.kind === 'HistoryLost' && operation === 'restore')) return checks;
  checks.push(awaited('The backups are current', input.backupProblem));
  if (publish !== undefined) checks.push(awaited('The broker accepts trades', input.publishProblem));
  return checks;
}

/** The parts of the backup pod's report that show whether the order book has a standby. */
export interface StandbyEvidence {
  readonly isFenced?: boolean | undefined;
  readonly fenceCheck?: { readonly writer?: { readonly isFollowed: boolean } } | undefined;
}

/**
 * Returns the check that a demotion has a standby to hand over to. Undefined if it does not apply: a fenced order book
 * already has a successor, and the backup pod may not have reported yet.
 */
export function standbyCheck(book: OrderBook, { isFenced, fenceCheck }: StandbyEvidence): PreflightCheck | undefined {
  if (isFenced === true || book.status?.phase === 'Fenced' || fenceCheck?.writer === undefined) return undefined;
  const problem = fenceCheck.writer.isFollowed
    ? undefined
    : 'The backup pod has found no standby that follows the current backup history. Create one with the UID in status.backup.uid. A new standby is found within 30 seconds, unless the order book is hibernated.';
  return { name: 'A standby follows the backups', problem, needsUser: true };
}
