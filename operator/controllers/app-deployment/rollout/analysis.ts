import type { AppDeployment, AppDeploymentStatus } from '@sluice/api';
import { rfc3339 } from '@sluice/runtime';

type Entry = NonNullable<AppDeployment['spec']['analysis']>[number];
/** What the status records about a metric, to apply its `failureLimit` and `timeoutSeconds`. */
type MetricRecord = NonNullable<NonNullable<AppDeploymentStatus['lastRollout']>['analysis']>[number];

/** The interval at which analysis metrics are evaluated. */
export const MEASURE_MS = 5_000;

/** The query results of one analysis metric. Each is a number, or the reason why there is none. */
export interface Measurement {
  readonly value: Result;
  /** The result of the metric's query for the stable revision. Present only if the metric sets `maxOfStable`. */
  readonly stable?: Result;
  /** The result of `samplesQuery`, if it is set. */
  readonly samples?: Result;
}

export type Result = { readonly number: number } | { readonly why: string };

/** The outcome of an analysis. `why` stays the same as measured values change; `detail` includes the value. */
export type AnalysisResult =
  | { readonly kind: 'passed' }
  | { readonly kind: 'unknown'; readonly why: string }
  | { readonly kind: 'failed'; readonly why: string; readonly detail: string };

export interface Analysis {
  readonly result: AnalysisResult;
  /** The next value of `status.lastRollout.analysis`. */
  readonly records: MetricRecord[];
}

export interface AnalysisHistory {
  /** The records of the same step from the status. */
  readonly records: readonly MetricRecord[];
  /** Whether the step's pods are up. Until then, missing data does not count toward a timeout. */
  readonly hasBegun: boolean;
  readonly nowMs: number;
}

/** Decides whether a rollout may continue. An unknown result does not count as a pass, and blocks the rollout. */
export function evaluateAnalysis(
  entries: readonly Entry[],
  measured: ReadonlyMap<string, Measurement>,
  history: AnalysisHistory,
): Analysis {
  const metrics = entries.map((entry) => withLimits(entry, analysisResultOf(entry, measured.get(entry.name)), history));
  const results = metrics.map(({ result }) => result);
  const failed = results.find(({ kind }) => kind === 'failed');
  const unknown = results.find(({ kind }) => kind === 'unknown');
  const records = metrics.map(({ record }) => record);
  return {
    result: failed ?? unknown ?? { kind: 'passed' },
    records: records.filter((one) => one.failures !== undefined || one.inconclusiveTime !== undefined),
  };
}

/** Applies a metric's `failureLimit` and `timeoutSeconds` to its latest result. */
function withLimits(
  { name, failureLimit = 0, timeoutSeconds }: Entry,
  latest: AnalysisResult,
  { records, hasBegun, nowMs }: AnalysisHistory,
): { result: AnalysisResult; record: MetricRecord } {
  const { inconclusiveTime = rfc3339(nowMs), ...counted } = records.find((one) => one.name === name) ?? { name };
  if (latest.kind === 'failed' && failureLimit > 0) {
    const { failures: before = 0, lastFailureTime } = counted;
    // Reconciles are more frequent than evaluations, and must not count one result twice.
    const isNew = lastFailureTime === undefined || nowMs >= Date.parse(lastFailureTime) + MEASURE_MS;
    const failures = isNew && before <= failureLimit ? before + 1 : before;
    const record = failures === before ? counted : { name, failures, lastFailureTime: rfc3339(nowMs) };
    if (failures > failureLimit) return { result: latest, record };
    const why = `${latest.why} (${failures} of ${failureLimit} tolerated failures)`;
    return { result: { kind: 'unknown', why }, record };
  }
  if (latest.kind === 'unknown' && timeoutSeconds !== undefined && hasBegun) {
    const record = { ...counted, inconclusiveTime };
    if (nowMs < Date.parse(inconclusiveTime) + timeoutSeconds * 1000) return { result: latest, record };
    const detail = `The analysis was inconclusive for ${timeoutSeconds} s: ${latest.why}.`;
    return { result: { kind: 'failed', why: latest.why, detail }, record };
  }
  return { result: latest, record: counted };
}

function analysisResultOf(entry: Entry, measurement: Measurement | undefined): AnalysisResult {
  const { name, minimumSamples } = entry;
  const unknown = (why: string): AnalysisResult => ({ kind: 'unknown', why: `analysis metric ${name} ${why}` });
  if (measurement === undefined) return unknown('has not been evaluated yet');
  const { value, stable, samples } = measurement;
  if (samples !== undefined && 'why' in samples) return unknown(`has no result for samplesQuery: ${samples.why}`);
  if (samples !== undefined && samples.number < minimumSamples) {
    return unknown(`has fewer than ${minimumSamples} samples`);
  }
  if ('why' in value) return unknown(`has no result: ${value.why}`);
  if (stable !== undefined && 'why' in stable) return unknown(`has no result for the stable revision: ${stable.why}`);
  if ([stable, samples].some((other) => other !== undefined && !Number.isFinite(other.number))) {
    return unknown('has an infinite result for samplesQuery or for the stable revision');
  }
  const { number } = value;
  const failed = (bound: string): AnalysisResult => ({
    kind: 'failed',
    why: `analysis metric ${name} is ${bound}`,
    detail: `Analysis metric ${name} is ${number}, ${bound}.`,
  });
  const { min, max, maxOfStable } = entry;
  // The comparisons are negated so that NaN fails.
  if (min !== undefined && !(number >= Number(min))) return failed(`below the minimum of ${min}`);
  if (max !== undefined && !(number <= Number(max))) return failed(`above the maximum of ${max}`);
  if (maxOfStable !== undefined && stable !== undefined && !(number <= stable.number * Number(maxOfStable))) {
    return failed(`above ${maxOfStable} times the result of the stable revision`);
  }
  // An infinite result usually comes from a division by zero, so it proves nothing even where it meets the bounds.
  return Number.isFinite(number) ? { kind: 'passed' } : unknown('has an infinite result');
}
