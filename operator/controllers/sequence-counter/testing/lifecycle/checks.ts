import { alignUp, MAX_VALUE } from '@sluice/contract';
import type { CounterConfig } from '../../../../../workloads/sequence-counter/core/record.ts';
import { counterErrors } from '../../../../../workloads/sequence-counter/errors.ts';
import { seriesId } from '../../../../../workloads/sequence-counter/gapless/series.ts';
import { findInversions } from '../../../../../workloads/sequence-counter/testing/load/checkers.ts';
import { numberId, type Refusal, type Response } from './clients.ts';

/** The clients' records, and the facts that limit what is promised about them. */
export interface History {
  readonly responses: readonly Response[];
  readonly refusals: readonly Refusal[];
  /** The keys whose numbers a store has lost. */
  readonly lostKeys: ReadonlySet<string>;
  /** When a store lost writes, in ms. */
  readonly lossTimes: readonly number[];
  readonly advances: readonly { readonly counter: string; readonly last: bigint }[];
}

/** A `Strict` holder whose renewal is lost can issue unordered numbers for one lease duration. */
const LEASE_MS = 3_000;

/** Returns a message for the first promise about responses that the history breaks. */
export function findViolation(history: History): string | undefined {
  for (const check of [duplicate, changedDefault, outOfRange, changedRetry, disorder, earlyExhaustion]) {
    const violation = check(history);
    if (violation !== undefined) return violation;
  }
  return undefined;
}

function duplicate({ responses }: History): string | undefined {
  const owners = new Map<string, Response>();
  for (const response of responses) {
    for (const number of response.numbers) {
      const id = numberId(response, number);
      const owner = owners.get(id);
      const isRetry = owner?.key === response.key && response.stored !== undefined;
      if (owner !== undefined && !isRetry)
        return `Number ${id} was issued twice: ${show(owner)} and ${show(response)}.`;
      owners.set(id, response);
    }
  }
  return undefined;
}

/** A client that names no counter would get its numbers again from another one. */
function changedDefault({ responses }: History): string | undefined {
  const changed = responses.find(({ defaultCounter }) => defaultCounter !== responses[0]?.defaultCounter);
  return changed && `The default counter changed to ${changed.defaultCounter}: ${show(changed)}.`;
}

function outOfRange({ responses }: History): string | undefined {
  const wrong = firstResponses(responses).find(({ numbers, count, configs, series }) => {
    // A series keeps the start with which it began.
    if (series !== undefined) return numbers.length !== count;
    const isInSequence = (number: bigint): boolean =>
      configs.some(({ start, step, max = MAX_VALUE }) => number <= max && alignUp(number, start, step) === number);
    return numbers.length !== count || !numbers.every(isInSequence);
  });
  return wrong && `A response does not fit the count, start, step or max: ${show(wrong)}.`;
}

function changedRetry({ responses, lostKeys }: History): string | undefined {
  const contentOf = ({ numbers, epoch, stored }: Response): string =>
    `${numbers} ${epoch} ${stored?.step} ${stored?.texts}`;
  const stored = responses.filter((one) => one.stored !== undefined && !lostKeys.has(one.key));
  for (const [first, ...retries] of Map.groupBy(stored, ({ key }) => key).values()) {
    const changed = first && retries.find((retry) => contentOf(retry) !== contentOf(first));
    if (first && changed) return `A retry got another response: ${show(first)} and ${show(changed)}.`;
  }
  return undefined;
}

function disorder({ responses, lossTimes }: History): string | undefined {
  const isNearLoss = ({ start, end }: Response): boolean => lossTimes.some((at) => end >= at && start < at + LEASE_MS);
  const ordered = firstResponses(responses).filter(
    (one) => one.ordering === 'Confirmed' || (one.ordering === 'Strict' && !isNearLoss(one)),
  );
  const unique = firstResponses(responses).filter(({ ordering }) => ordering === 'Unique');
  // While all replicas are Unique, each one is ordered by itself.
  const byReplica = Map.groupBy(unique, ({ replica }) => replica).values();
  for (const group of [ordered, ...[...byReplica].map((some) => some.filter(({ isFromUnique }) => isFromUnique))]) {
    for (const series of Map.groupBy(group, seriesId).values()) {
      const inversion = inversionIn(series, ({ numbers }) => numbers[0] ?? 0n);
      if (inversion !== undefined) return `A number decreased: ${inversion}.`;
    }
    const inversion = inversionIn(group, ({ epoch }) => epoch);
    if (inversion !== undefined) return `The epoch decreased: ${inversion}.`;
  }
  return undefined;
}

function inversionIn(responses: readonly Response[], valueIn: (response: Response) => bigint): string | undefined {
  const observations = responses.map((one) => ({
    value: valueIn(one),
    start: one.start,
    end: one.end,
    session: show(one),
  }));
  const [inversion] = findInversions(observations);
  return inversion && `${inversion.before.session}, then ${inversion.after.session}`;
}

/** Crashes and the pools of other replicas leave gaps, but blocks shrink with the range, so its end is always reached. */
function earlyExhaustion({ responses, refusals, advances }: History): string | undefined {
  for (const refusal of refusals.filter(({ code }) => code === counterErrors.exhausted.code)) {
    const { start = 0n, step = 1n, max = MAX_VALUE } = refusal.configs.toSorted(byMax)[0] ?? {};
    const issued = responses.filter((one) => seriesId(one) === seriesId(refusal));
    const skipped = advances.filter(({ counter }) => counter === refusal.counter).map(({ last }) => last);
    const used = [...issued.flatMap(({ numbers }) => numbers).filter((number) => number <= max), ...skipped];
    const left = (max - used.reduce((a, b) => (a > b ? a : b), start - step)) / step;
    const isGapless = issued.length > 0 && issued.every(({ stored }) => stored !== undefined);
    if (left >= BigInt(refusal.count) + (isGapless ? 0n : EXHAUSTION_SLACK))
      return `Request ${refusal.key} got 410 with ${left} numbers of ${seriesId(refusal)} left.`;
  }
  return undefined;
}

function byMax({ max: a = MAX_VALUE }: CounterConfig, { max: b = MAX_VALUE }: CounterConfig): number {
  return Number(a - b);
}

/** How many of the last numbers may be lost in the blocks of replicas that crash or lose their lease. */
const EXHAUSTION_SLACK = 12n;

function firstResponses(responses: readonly Response[]): Response[] {
  return [...Map.groupBy(responses, ({ key }) => key).values()].flatMap((all) => all.slice(0, 1));
}

function show({ key, numbers, epoch, replica, end }: Response): string {
  return `${key} got ${numbers[0]} (${numbers.length}) in epoch ${epoch} from ${replica} at ${Math.round(end)} ms`;
}
