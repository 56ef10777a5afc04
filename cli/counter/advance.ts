import { SequenceCounter, type SequenceCounterEntry } from '@sluice/api';
import {
  ADVANCE_KEY,
  ADVANCE_REASON_KEY,
  ADVANCED_KEY,
  MAX_VALUE,
  originKeys,
  REVISION_MARK,
  revisionPair,
} from '@sluice/contract';
import { keyOf, retryOnConflict } from '@sluice/runtime';
import { UsageError } from '../plugin/errors.ts';
import { currentCondition, readiness, waitingOn } from '../plugin/readiness.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { waitFor } from '../plugin/wait.ts';
import { highWaterOf, type LiveCounter, readLiveCounter, revisionOf } from './high-water.ts';

export interface AdvanceFlags {
  readonly reason: string;
  readonly timeout: number;
}

/**
 * Returns the value of the advance annotation for `name=number` arguments. Throws if a number could be issued twice.
 * Also throws for a healthy ledger, because the request would stay pending and be applied to a later regression.
 */
export function planAdvance(live: LiveCounter, pairs: readonly string[]): string {
  const { metadata, spec } = live.counter;
  const marks = parseMarks(
    pairs,
    spec.counters.map(({ name }) => name),
  );
  const regressed = currentCondition(live.counter, 'LedgerRegressed');
  if (regressed?.status !== 'True') {
    const ready = currentCondition(live.counter, 'Ready');
    const remedy =
      ready?.reason === 'StoreUnavailable' ? ready.message : 'To skip numbers of a running counter, raise its start';
    throw new Error(`the ledger of ${metadata.name} can be advanced only while LedgerRegressed is True. ${remedy}`);
  }
  const revision = revisionOf(live);
  const isExact = spec.ordering === 'Gapless' && regressed.reason === 'LedgerBehind';
  const request: string[] = [];
  for (const entry of spec.counters) {
    const mark = marks.get(entry.name);
    if (entry.series !== undefined && mark !== undefined) {
      throw new UsageError(`${entry.name} is a family. Omit it, and first raise its series with PUT /v1/series`);
    }
    const mayOmit = entry.series !== undefined || (isExact && revision !== undefined);
    if (mark === undefined && mayOmit) continue;
    checkMark(live, entry, mark, isExact);
    request.push(`${entry.name}=${mark}`);
  }
  // The revision tells this request from that of an earlier incident with the same numbers.
  const spent = metadata.annotations?.[originKeys.spentAdvance];
  const applied = live.leases.map((lease) => lease.metadata.annotations?.[ADVANCED_KEY]);
  if (revision !== undefined || request.length === 0) request.push(revisionPair(revision ?? 0n, [spent, ...applied]));
  if (!spent?.split(',').every((pair) => request.includes(pair.trim()))) return request.join(',');
  throw new Error(`${spent} was used for an earlier incident. Choose numbers above all that were issued since`);
}

function parseMarks(pairs: readonly string[], known: readonly string[]): Map<string, bigint> {
  const marks = new Map<string, bigint>();
  for (const pair of pairs.flatMap((text) => text.split(','))) {
    const [, name, digits] = /^([^=]+)=(\d+)$/.exec(pair) ?? [];
    if (name === undefined || digits === undefined) {
      throw new UsageError(`"${pair}" is not of the form name=number, such as ${known[0]}=1300000`);
    }
    // The condition's message lists the revision among the marks, so accept it when it is pasted.
    if (name === REVISION_MARK) continue;
    if (!known.includes(name)) throw new UsageError(`unknown counter ${name}. The counters are ${known.join(', ')}`);
    if (marks.has(name)) throw new UsageError(`counter ${name} is specified twice`);
    marks.set(name, BigInt(digits));
  }
  return marks;
}

function checkMark(live: LiveCounter, entry: SequenceCounterEntry, mark: bigint | undefined, isExact: boolean): void {
  const { name, step, max, cycle } = entry;
  // As in the operator, only a Gapless counter, or one that was restored without its status, may resume without a gap.
  const hasStatus = live.counter.status?.counters?.some(({ ledgerUID }) => ledgerUID !== undefined);
  const least = (highWaterOf(live, entry) ?? 0n) + (hasStatus && !isExact ? BigInt(step) : 0n);
  if (mark === undefined) throw new UsageError(`every counter must be advanced. Add ${name}=<at least ${least}>`);
  if (mark < least) {
    const isGapless = live.counter.spec.ordering === 'Gapless';
    const rule = isGapless ? 'exactly the last number in use if that is higher' : 'above every number in use';
    throw new Error(`${name}=${mark} could issue numbers twice. Choose at least ${least}, and ${rule}`);
  }
  const most = max === undefined || cycle || least > BigInt(max) ? MAX_VALUE : BigInt(max);
  if (mark > most) throw new Error(`${name}=${mark} exceeds the counter's maximum of ${most}, and cannot be undone`);
}

export async function advance(
  session: Session,
  reference: string,
  pairs: string[],
  { reason, timeout }: AdvanceFlags,
): Promise<void> {
  if (reason.trim() === '') throw new UsageError('--reason must not be empty');
  const { metadata, spec } = await retryOnConflict(async () => {
    const live = await readLiveCounter(session, reference);
    const annotations = { [ADVANCE_KEY]: planAdvance(live, pairs), [ADVANCE_REASON_KEY]: reason };
    const { resourceVersion } = live.counter.metadata;
    return session.client.mergePatch(SequenceCounter, keyOf(live.counter), {
      metadata: { resourceVersion, annotations },
    });
  });
  await waitFor(session, `seqc/${metadata.name} to resume`, timeout, async () => {
    const counter = await getNamed(session, SequenceCounter, reference);
    const regressed = currentCondition(counter, 'LedgerRegressed');
    if (regressed?.status === 'False') return readiness(counter);
    return waitingOn(counter.metadata.resourceVersion === metadata.resourceVersion ? undefined : regressed);
  });
  const marks = metadata.annotations?.[ADVANCE_KEY]?.split(',').filter((pair) => !pair.startsWith(REVISION_MARK)) ?? [];
  session.print(`SequenceCounter ${metadata.name} continues${marks.length > 0 ? ` above ${marks}` : ''}.`);
  for (const { name } of spec.counters.filter(({ series }) => series !== undefined))
    session.print(`Each series of ${name} waits until it is set or confirmed with PUT /v1/series.`);
}
