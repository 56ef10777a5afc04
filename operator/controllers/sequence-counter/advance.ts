import { alignUp, MAX_VALUE, REVISION_MARGIN, REVISION_MARK } from '@sluice/contract';
import { type GrantedAdvance, highWaterIn, knownMarks, nextNumbers, readLedger, witnessedMarks } from './ledger.ts';
import { ADVANCE_KEY, ADVANCE_REASON_KEY, MAX_REQUEST_LENGTH } from './names.ts';
import type { Observed } from './observe.ts';
import { originOf, statusLedgerUid } from './origin.ts';
import { isStranded, type Regression } from './regression.ts';

export type Advance =
  | { readonly kind: 'none' }
  | { readonly kind: 'rejected'; readonly message: string }
  | ({ readonly kind: 'granted' } & GrantedAdvance);

/** A pair may also name `REVISION_MARK`, which only makes a request differ from that of an earlier incident. */
const PAIR = new RegExp(`^\\s*([a-z0-9-]+|${REVISION_MARK})=(\\d{1,19})\\s*$`);

type Evidence = Pick<Observed, 'counter' | 'ledger' | 'members'>;

/**
 * Validates a user's request to advance the ledger and resume a stopped SequenceCounter. The request needs a reason,
 * and must not move any counter backward. Has no side effects.
 */
export function readAdvance(evidence: Evidence, regression: Regression): Advance {
  const advance = validateAdvance(evidence, regression);
  const { counter, ledger } = evidence;
  const request = counter.metadata.annotations?.[ADVANCE_KEY];
  // The marks pass a request as soon as it is applied, which is no reason to ask the user for higher numbers.
  const isApplied = request === (ledger && readLedger(ledger)?.advanced) && request !== originOf(counter).spentAdvance;
  return advance.kind === 'rejected' && isApplied && regression.stopsPods !== true ? { kind: 'none' } : advance;
}

function validateAdvance(evidence: Evidence, regression: Regression): Advance {
  const { counter } = evidence;
  const { [ADVANCE_KEY]: request, [ADVANCE_REASON_KEY]: reason = '' } = counter.metadata.annotations ?? {};
  if (request === undefined) return { kind: 'none' };
  if (reason.trim() === '')
    return rejected(`The ${ADVANCE_KEY} annotation also requires the ${ADVANCE_REASON_KEY} annotation.`);
  if (request.length > MAX_REQUEST_LENGTH)
    return rejected(`The ${ADVANCE_KEY} annotation must not be longer than ${MAX_REQUEST_LENGTH} characters.`);
  if (regression.stopsPods && isSpent(evidence, request)) {
    return rejected(
      `The ${ADVANCE_KEY} annotation was set before the restore. Change it to values above every number issued since then.`,
    );
  }
  const requested = new Map<string, bigint>();
  for (const pair of request.split(',')) {
    const [, name, digits] = PAIR.exec(pair) ?? [];
    if (name === undefined || digits === undefined) {
      return rejected(`Invalid ${ADVANCE_KEY} annotation: "${pair.trim()}" is not of the form counter=number.`);
    }
    requested.set(name, BigInt(digits));
  }
  const { ledger, members } = evidence;
  const known = nextNumbers(counter, ledger, members);
  // A Gapless counter must not skip a number, so a new request may name the last known one, or leave a counter at it.
  const isExact = counter.spec.ordering === 'Gapless' && regression.reason === 'LedgerBehind';
  const hasFamily = counter.spec.counters.some(({ series }) => series !== undefined);
  if ((isExact || hasFamily) && request === originOf(counter).spentAdvance) {
    return rejected(
      `The ${ADVANCE_KEY} annotation was set before this incident. Change it to the last number in use of each counter, and add ${REVISION_MARK} if those are the same.`,
    );
  }
  const unknown = [...requested.keys()].find((name) => name !== REVISION_MARK && !known.has(name));
  if (isExact && unknown !== undefined)
    return rejected(`The ${ADVANCE_KEY} annotation names the unknown counter ${unknown}.`);
  const marks = new Map<string, bigint>();
  for (const { name, start, step, series } of counter.spec.counters) {
    const knownNext = known.get(name) ?? BigInt(start);
    const last = requested.get(name);
    // The series of a family are raised through the HTTP API. An unused ledger knows no marks to leave a counter at.
    if (series !== undefined || (isExact && last === undefined && known.has(REVISION_MARK))) {
      marks.set(name, knownNext);
      continue;
    }
    const least = isExact ? atLeastZero(knownNext - BigInt(step)) : smallestAdvance(evidence, name, BigInt(step));
    if (least === undefined)
      return rejected(
        `The highWater of counter ${name} in status.counters is not a valid number. Correct it before you advance the counter.`,
      );
    const next = alignUp((last ?? 0n) + 1n, BigInt(start), BigInt(step));
    if (last === undefined || next <= least || last > MAX_VALUE) {
      return rejected(
        `The ${ADVANCE_KEY} annotation must set counter ${name} to a number from ${least} to ${MAX_VALUE}.`,
      );
    }
    // The known mark may be from an earlier `start`. The replicas would refuse a ledger that stays just below it.
    const isJustBelow = next < knownNext && next + BigInt(step) > knownNext;
    marks.set(name, isJustBelow ? next + BigInt(step) : next);
  }
  const revision = known.get(REVISION_MARK);
  if (revision !== undefined) marks.set(REVISION_MARK, revision + REVISION_MARGIN);
  return { kind: 'granted', marks, request, abandonsStore: isStranded(evidence) };
}

/**
 * Whether an advance request belongs to an earlier incident, as the annotations of an exported SequenceCounter can.
 * Granting such a request again would reissue every number issued since that incident.
 */
function isSpent({ counter, ledger }: Evidence, request: string): boolean {
  return request === originOf(counter).spentAdvance || request === (ledger && readLedger(ledger)?.advanced);
}

/**
 * Returns the smallest number that an advance request may specify for the counter `name`, or undefined if the counter's
 * high-water mark in the status is invalid.
 */
function smallestAdvance({ counter, ledger, members }: Evidence, name: string, step: bigint): bigint | undefined {
  if (statusLedgerUid(counter) === undefined) {
    // After a restore, an advance request may specify the last reserved number itself, so that a Gapless counter can
    // resume without a gap.
    return atLeastZero((knownMarks(counter, ledger, members).get(name) ?? 0n) - step);
  }
  const mirrored = highWaterIn(counter.status, name);
  if (mirrored === undefined) return undefined;
  const witnessed = (witnessedMarks(members).get(name) ?? 0n) - step;
  // Require one step beyond the known high-water mark, so that an advance request that was already granted is not
  // granted again after the next ledger regression.
  return (witnessed > mirrored ? witnessed : mirrored) + step;
}

function atLeastZero(value: bigint): bigint {
  return value > 0n ? value : 0n;
}

function rejected(message: string): Advance {
  return { kind: 'rejected', message };
}
