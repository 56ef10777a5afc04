import type { Exchange } from '../exchange/exchange.ts';
import type { Archive } from './archive.ts';
import { afterReplaced } from './fencing/take-over.ts';
import { selectTimeline } from './histories.ts';
import type { Limit } from './limit.ts';
import { newestReadable } from './newest-readable.ts';
import { entryOf } from './ownership/record.ts';
import { isoOf } from './range.ts';
import { type Restored, restore } from './restore.ts';
import { previewRestoreInPlace } from './restore-in-place.ts';
import { type Remedies, restoreDetails, restoreWarnings } from './restore-warnings.ts';
import { blockFundedAccounts, keepSafetyStops } from './safety-stops.ts';

export interface RestoreRequest extends Limit {
  /** For a restore in place, the history that the order book leaves. */
  readonly replaced?: Archive | undefined;
  /** The instructions that the report gives. By default, they are commands of the kubectl plugin. */
  readonly remedies?: Remedies;
}

/**
 * Restores `source`, or the earlier timeline that holds the recovery target, without lifting a safety stop (see
 * `keepSafetyStops`). Every restore that an order book will start from uses this function. It writes nothing.
 */
export async function protectedRestore(source: Archive, request: RestoreRequest): Promise<Restored> {
  const { replaced, remedies, ...limit } = request;
  const archive = await selectTimeline(source, limit);
  const { history } = archive;
  if (replaced !== undefined) {
    const { restored, warnings, details } = await previewRestoreInPlace(archive, limit, replaced);
    const report = [...warnings, ...details, ...(await keepStopsOfUndone(restored.exchange, replaced))];
    return { ...(await afterReplaced(restored, replaced)), history, report };
  }
  if (limit.toSequence === undefined && limit.toTimeMs === undefined) return restore(archive);
  return { ...(await restoreAsNewBook(source, archive, limit, remedies)), history };
}

/** Applies the safety stops of the promoted order books that a restore in place undoes, and returns their report. */
async function keepStopsOfUndone(exchange: Exchange, replaced: Archive): Promise<string[]> {
  // An order book that was never replaced must not depend on its ownership record.
  if ((await replaced.fence.inspect()).promotions === 0) return [];
  const { undone = [] } = entryOf(await replaced.ownership.read(), replaced.path) ?? {};
  const report: string[] = [];
  let isChecked = undone.length > 0;
  for (const folder of undone) {
    const { state, problem } = await newestReadable(replaced.other(folder));
    isChecked &&= problem === undefined;
    const checked = state === undefined ? 'could not be checked' : `was checked up to command ${state.sequence}`;
    const cause = problem === undefined ? '' : ` ${problem.message}`;
    report.push(`The history ${folder} of the undone promotion ${checked}.${cause}`);
    if (state === undefined) continue;
    keepSafetyStops(exchange, state);
    report.push(...restoreWarnings(exchange, state), ...restoreDetails(exchange, state));
  }
  if (isChecked || !exchange.ledger.isOn) return report;
  return [
    ...report,
    'The withdrawals of the promoted order book are not all in this backup target, so all funded accounts are blocked. Send its transfers again with their original IDs, and then unblock the accounts.',
    ...blockFundedAccounts(exchange).map((account) => `Blocked account: ${account}`),
  ];
}

/**
 * Unlike a restore in place, this skips no sequence numbers or trade IDs: a new book publishes to new subjects, and
 * `sluice-history rewind` expects it to continue from the recovery target. It also succeeds if the newest backups are
 * damaged, which is often the reason for it, and reports what it could not check.
 */
async function restoreAsNewBook(
  source: Archive,
  archive: Archive,
  limit: Limit,
  remedies: Remedies | undefined,
): Promise<Restored> {
  const { state: newest, problem } = await newestReadable(source);
  const hasOneTimeline = archive === source;
  const isNewestInSource = newest !== undefined || hasOneTimeline;
  const latest = isNewestInSource ? newest : (await newestReadable(archive)).state;
  const restored = await restore(archive, limit);
  const { exchange } = restored;
  // Sequence numbers are comparable only within a timeline.
  const isLater =
    latest !== undefined && (latest.sequence > exchange.sequence || (isNewestInSource && !hasOneTimeline));
  const checked = isLater ? latest.sequence : exchange.sequence;
  const report: string[] = [];
  if (problem !== undefined) {
    const cause = `The newest state of ${source.description} cannot be restored: ${problem.message}`;
    report.push(`The commands after ${checked} could not be checked. ${UNCHECKED_ADVICE} ${cause}`);
  }
  for (const uid of await laterHistories(source))
    report.push(`The history ${uid} has later backups, which were not checked. ${UNCHECKED_ADVICE}`);
  if (isLater) {
    keepSafetyStops(exchange, latest);
    report.push(
      `Checked the undone commands up to ${checked} for withdrawals, revoked API keys, blocks and halts.`,
      ...restoreWarnings(exchange, latest, remedies),
      ...restoreDetails(exchange, latest),
    );
  }
  return { ...restored, report };
}

const UNCHECKED_ADVICE =
  'Before accounts trade, repeat any withdrawals, key revocations, blocks and halts that they contain.';

/** Returns the other histories under the same name whose backups end later, such as that of a book restored earlier. */
async function laterHistories(source: Archive): Promise<string[]> {
  const endOf = async (archive: Archive): Promise<string> => (await archive.range())?.toTime ?? isoOf(0);
  const sourceEnd = await endOf(source);
  const later: string[] = [];
  for (const uid of await source.siblings())
    if (uid !== source.history && (await endOf(source.sibling(uid))) > sourceEnd) later.push(uid);
  return later;
}
