import { errors, hasCode } from '../errors.ts';
import type { Exchange } from '../exchange/exchange.ts';
import type { Archive } from './archive.ts';
import { continueHistory } from './continue-history.ts';
import { selectTimeline } from './histories.ts';
import type { Limit } from './limit.ts';
import { newestReadable } from './newest-readable.ts';
import { isClaimed } from './ownership/record.ts';
import { type Link, successionOf } from './ownership/succession.ts';
import { isoOf } from './range.ts';
import type { ReplacedState } from './replaced-state.ts';
import { type Restored, restore } from './restore.ts';
import { previewRestoreInPlace } from './restore-in-place.ts';
import { type Remedies, restoreDetails, restoreWarnings, uncheckedAccounts } from './restore-warnings.ts';

export interface RestoreRequest extends Limit {
  /** For a restore in place, the history that the order book leaves. */
  readonly replaced?: Archive | undefined;
  /** The instructions that the report gives. By default, they are commands of the kubectl plugin. */
  readonly remedies?: Remedies;
  /** The time of the restore. A later restore of the same backups to a new book skips more IDs. */
  readonly nowMs?: number;
}

/**
 * Restores `source`, or the earlier timeline that holds the recovery target, and passes it to `continueHistory`. Every
 * restore that an order book will start from uses this function. It writes nothing.
 */
export async function protectedRestore(source: Archive, request: RestoreRequest): Promise<Restored> {
  const limit = { toSequence: request.toSequence, toTimeMs: request.toTimeMs };
  const archive = await selectTimeline(source, limit);
  const restored = await (request.replaced === undefined
    ? restoreAsNewBook(source, archive, limit, request)
    : restoreReplacing(request.replaced, archive, limit));
  return { ...restored, history: archive.history };
}

async function restoreReplacing(replaced: Archive, archive: Archive, limit: Limit): Promise<Restored> {
  const { stoppedAt, entry, mayHaveContinued } = await replaced.fence.inspect();
  const promotions = entry.promotions?.length ?? 0;
  const hasStopped = stoppedAt === (await replaced.contents()).end;
  const undone = await readSuccessors((entry.undone ?? []).map((folder) => replaced.other(folder)));
  const isUnchecked = promotions > 0 ? undone.states.length === 0 || undone.isUnchecked : mayHaveContinued;
  const unarchived = hasStopped && promotions === 0 ? undefined : { floor: entry.floor, promotions };
  const ending = { successors: undone.states, isUnchecked, unarchived };
  const { restored, warnings, details } = await previewRestoreInPlace(archive, limit, replaced, ending);
  const report = [
    ...warnings,
    ...details,
    ...undone.report,
    ...describe(restored.exchange, undone.states, isUnchecked),
  ];
  return { ...restored, report };
}

/** It also succeeds if the newest backups are damaged, which is often the reason for it. */
async function restoreAsNewBook(
  source: Archive,
  archive: Archive,
  limit: Limit,
  { remedies, nowMs = 0 }: RestoreRequest,
): Promise<Restored> {
  const hasTarget = (limit.toSequence ?? limit.toTimeMs) !== undefined;
  const { state: newest, problem } = hasTarget ? await newestReadable(source) : {};
  const hasOneTimeline = archive === source;
  const isNewestInSource = newest !== undefined || hasOneTimeline;
  const readable = isNewestInSource ? newest : (await newestReadable(archive)).state;
  const links = await linksFrom(source);
  const successors = await readSuccessors(await writtenSuccessors(links));
  const { floor, endMs, later } = await surveyName(source, links);
  const restored = await restore(archive, limit);
  const { exchange } = restored;
  const { sequence } = exchange;
  // Sequence numbers are comparable only within a timeline.
  const isLater = readable !== undefined && (readable.sequence > sequence || (isNewestInSource && !hasOneTimeline));
  const latest = isLater ? readable : undefined;
  const current = links.at(-1);
  const isUnchecked = problem !== undefined || successors.isUnchecked || current?.mayHaveContinued === true;
  const unarchived = { floor, silentMs: nowMs - endMs };
  continueHistory(exchange, { latest, successors: successors.states, isUnchecked, unarchived });

  const checked = latest?.sequence ?? sequence;
  const report: string[] = [];
  if (problem !== undefined) {
    const cause = `The newest state of ${source.description} cannot be restored: ${problem.message}`;
    report.push(`The commands after ${checked} could not be checked. ${UNCHECKED_ADVICE} ${cause}`);
  }
  if (current?.mayHaveContinued === true)
    report.push(`The order book of ${current.archive.description} may have continued elsewhere. ${UNCHECKED_ADVICE}`);
  for (const uid of later)
    report.push(`The history ${uid} has later backups, which were not checked. ${UNCHECKED_ADVICE}`);
  if (isLater)
    report.push(`Checked the undone commands up to ${checked} for withdrawals, revoked API keys, blocks and halts.`);
  const undone = latest === undefined ? successors.states : [latest, ...successors.states];
  report.push(...successors.report, ...describe(exchange, undone, isUnchecked, remedies));
  return { ...restored, sequence, report };
}

const UNCHECKED_ADVICE =
  'Before accounts trade, repeat any withdrawals, key revocations, blocks and halts that they contain.';

/** A damaged ownership record must not prevent a restore. The later histories are then reported as unchecked. */
export function linksFrom(source: Archive): Promise<Link[]> {
  return successionOf(source).catch((error) => (hasCode(error, errors.backupDamaged) ? [] : Promise.reject(error)));
}

/** A writer that has claimed a history in this target acknowledges no withdrawal before its first snapshot there. */
async function writtenSuccessors(links: readonly Link[]): Promise<Archive[]> {
  const written: Archive[] = [];
  for (const { archive, entry } of links.slice(1))
    if (!isClaimed(entry) || (await archive.contents()).end > 0) written.push(archive);
  return written;
}

async function readSuccessors(histories: readonly Archive[]) {
  const states: ReplacedState[] = [];
  const report: string[] = [];
  let isUnchecked = false;
  for (const history of histories) {
    const { state, problem } = await newestReadable(history);
    isUnchecked ||= problem !== undefined;
    const checked = state === undefined ? 'could not be checked' : `was checked up to command ${state.sequence}`;
    const cause = problem === undefined ? '' : ` ${problem.message}`;
    report.push(`The undone history ${history.path} ${checked}.${cause}`);
    if (state !== undefined) states.push(state);
  }
  return { states, report, isUnchecked };
}

/**
 * Returns the last command that any history of the name is known to have accepted, the time at which `source` ends, and
 * the histories that end later without being among its `links`.
 */
async function surveyName(source: Archive, links: readonly Link[]) {
  const endOf = async (archive: Archive): Promise<string> => (await archive.range())?.toTime ?? isoOf(0);
  const sourceEnd = await endOf(source);
  let floor = Math.max(0, ...links.map(({ entry }) => entry?.floor ?? 0));
  const later: string[] = [];
  for (const uid of await source.siblings()) {
    const sibling = source.sibling(uid);
    floor = Math.max(floor, (await sibling.contents()).end);
    const isLinked = uid === source.history || links.some(({ archive }) => archive.path === sibling.path);
    if (!isLinked && (await endOf(sibling)) > sourceEnd) later.push(uid);
  }
  return { floor, endMs: Date.parse(sourceEnd), later };
}

function describe(exchange: Exchange, undone: readonly ReplacedState[], isUnchecked: boolean, remedies?: Remedies) {
  const lines =
    undone.length === 0 ? [] : [...restoreWarnings(exchange, undone, remedies), ...restoreDetails(exchange, undone)];
  return isUnchecked ? [...lines, ...uncheckedAccounts(exchange)] : lines;
}
