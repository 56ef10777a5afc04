import {
  ADVANCE_KEY,
  ADVANCE_REASON_KEY,
  alignUp,
  larger,
  MAX_VALUE,
  type Marks,
  marksInLeases,
  REVISION_MARGIN,
  REVISION_MARK,
} from '@sluice/contract';
import { MAX_REQUEST_LENGTH, originOf, statusLedgerUid } from '../ledger/cluster-restore.ts';
import type { GrantedAdvance } from '../ledger/create-and-raise.ts';
import { highWaterIn, knownMarks, nextNumbers } from '../ledger/marks.ts';
import { findUnreachableStore } from '../ledger/migration.ts';
import type { Evidence } from './evidence.ts';
import type { Regression } from './regression.ts';

/** The response to a request to advance the ledger. It is empty if there is no request. */
interface Verdict {
  readonly granted?: GrantedAdvance;
  readonly error?: string;
}

interface Request extends Evidence {
  readonly text: string;
  /** The last number in use of each counter that the request names. */
  readonly requested: Marks;
  readonly known: Marks;
  readonly regression: Regression;
  /** A Gapless counter must not skip a number, so a request may name the last known one, or leave a counter at it. */
  readonly isExact: boolean;
  /** Whether the request belongs to an earlier incident. Granting it would reissue every number issued since then. */
  readonly isSpent: boolean;
}

/** A pair may also name `REVISION_MARK`, which only makes a request differ from that of an earlier incident. */
const PAIR = new RegExp(`^\\s*([a-z0-9-]+|${REVISION_MARK})=(\\d{1,19})\\s*$`);

/** Each check returns a message if it fails. The first such message is reported. */
const checks = [lacksReason, isTooLong, predatesRestore, isMalformed, predatesIncident, namesUnknownCounter];

/** Validates a user's request to resume a stopped SequenceCounter. It must not move any counter backward. */
export function readAdvance(evidence: Evidence, regression: Regression): Verdict {
  const { counter, content } = evidence;
  const text = counter.metadata.annotations?.[ADVANCE_KEY];
  if (text === undefined) return {};
  const pairs = text.split(',').map((pair) => PAIR.exec(pair) ?? []);
  const request = {
    ...evidence,
    text,
    requested: new Map(pairs.map(([, name = '', digits = '0']) => [name, BigInt(digits)])),
    known: nextNumbers(evidence),
    regression,
    isExact: counter.spec.ordering === 'Gapless' && regression.lostIn !== undefined,
    isSpent: text === originOf(counter).spentAdvance,
  };
  const error = checks.map((check) => check(request)).find(Boolean);
  const verdict = error === undefined ? grant(request) : { error };
  // The marks pass a request as soon as it is applied, which is no reason to ask the user for higher numbers.
  const isApplied = text === content?.advanced && !request.isSpent && !regression.stopsPods;
  return isApplied && verdict.granted === undefined ? {} : verdict;
}

function lacksReason({ counter }: Request): string | undefined {
  if (counter.metadata.annotations?.[ADVANCE_REASON_KEY]?.trim()) return undefined;
  return `The ${ADVANCE_KEY} annotation also requires the ${ADVANCE_REASON_KEY} annotation.`;
}

function isTooLong({ text }: Request): string | undefined {
  if (text.length <= MAX_REQUEST_LENGTH) return undefined;
  return `The ${ADVANCE_KEY} annotation must not be longer than ${MAX_REQUEST_LENGTH} characters.`;
}

function predatesRestore({ text, content, regression, isSpent }: Request): string | undefined {
  if (!regression.stopsPods || (!isSpent && text !== content?.advanced)) return undefined;
  return `The ${ADVANCE_KEY} annotation was set before the restore. Change it to values above every number issued since then.`;
}

function isMalformed({ text }: Request): string | undefined {
  const pair = text.split(',').find((one) => !PAIR.test(one));
  if (pair === undefined) return undefined;
  return `Invalid ${ADVANCE_KEY} annotation: "${pair.trim()}" is not of the form counter=number.`;
}

function predatesIncident({ counter, isExact, isSpent }: Request): string | undefined {
  const mayRepeatNumbers = isExact || counter.spec.counters.some(({ series }) => series !== undefined);
  if (!mayRepeatNumbers || !isSpent) return undefined;
  return `The ${ADVANCE_KEY} annotation was set before this incident. Change it to the last number in use of each counter, and add ${REVISION_MARK} if those are the same.`;
}

function namesUnknownCounter({ requested, known, isExact }: Request): string | undefined {
  const unknown = [...requested.keys()].find((name) => name !== REVISION_MARK && !known.has(name));
  return isExact && unknown ? `The ${ADVANCE_KEY} annotation names the unknown counter ${unknown}.` : undefined;
}

/** Computes the next number of each counter, unless a requested number is out of range. */
function grant(request: Request): Verdict {
  const { counter, text, requested, known, isExact } = request;
  const marks = new Map<string, bigint>();
  for (const { name, start, step, series } of counter.spec.counters) {
    const knownNext = known.get(name) ?? BigInt(start);
    const last = requested.get(name);
    // The series of a family are raised through the HTTP API. An unused ledger knows no marks to leave a counter at.
    if (series !== undefined || (isExact && last === undefined && known.has(REVISION_MARK))) {
      marks.set(name, knownNext);
      continue;
    }
    const least = isExact ? larger(knownNext - BigInt(step), 0n) : smallestAdvance(request, name, BigInt(step));
    if (least === undefined) {
      const error = `The highWater of counter ${name} in status.counters is not a valid number. Correct it before you advance the counter.`;
      return { error };
    }
    const next = alignUp((last ?? 0n) + 1n, BigInt(start), BigInt(step));
    if (last === undefined || next <= least || last > MAX_VALUE) {
      const error = `The ${ADVANCE_KEY} annotation must set counter ${name} to a number from ${least} to ${MAX_VALUE}.`;
      return { error };
    }
    // The known mark may be from an earlier `start`. The replicas would refuse a ledger that stays just below it.
    const isJustBelow = next < knownNext && next + BigInt(step) > knownNext;
    marks.set(name, isJustBelow ? next + BigInt(step) : next);
  }
  const revision = known.get(REVISION_MARK);
  if (revision !== undefined) marks.set(REVISION_MARK, revision + REVISION_MARGIN);
  const abandonsStore = findUnreachableStore(request.placement, request.reports) !== undefined;
  return { granted: { marks, request: text, abandonsStore } };
}

/** Returns the smallest number that a request may specify for a counter, or undefined if its status is invalid. */
function smallestAdvance(evidence: Evidence, name: string, step: bigint): bigint | undefined {
  const { counter, members } = evidence;
  // After a restore, a request may specify the last reserved number itself, so that a Gapless counter leaves no gap.
  if (statusLedgerUid(counter) === undefined) return larger((knownMarks(evidence).get(name) ?? 0n) - step, 0n);
  const highWater = highWaterIn(counter, name);
  if (highWater === undefined) return undefined;
  // Require one step beyond the known mark, so that a granted request is not granted again after the next regression.
  return larger(highWater + step, marksInLeases(members).get(name) ?? 0n);
}
