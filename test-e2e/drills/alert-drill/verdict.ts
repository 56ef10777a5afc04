import type { Priority } from '../../../config/alerts/source/alert.ts';
import type { Labels } from '../../../hack/local/deploy/prometheus-api.ts';

const P0_LIMIT_SECONDS = 120;

export interface FaultResult {
  readonly name: string;
  readonly priority: Priority;
  /** The time from the start of the injection to the notification, or undefined if none arrived. */
  readonly seconds: number | undefined;
  readonly failures: readonly string[];
}

export interface Verdict {
  /** A figure is null if the run did not measure it. `p0Seconds` is the slowest P0 notification. */
  readonly summary: Record<'faults' | 'fired' | 'missed' | 'falseDuringUpgrade' | 'p0Seconds', number | null>;
  /** Empty if the drill passed. */
  readonly failures: readonly string[];
}

/** Judges a run. `falsePages` is undefined if the upgrades did not run to their end. */
export function verdictOf(results: readonly FaultResult[], falsePages: readonly Labels[] | undefined): Verdict {
  const fired = results.flatMap(({ seconds, ...result }) => (seconds === undefined ? [] : [{ ...result, seconds }]));
  const p0 = fired.filter(({ priority }) => priority === 'P0');
  const late = p0.filter(({ seconds }) => seconds > P0_LIMIT_SECONDS);
  return {
    summary: {
      faults: results.length,
      fired: fired.length,
      missed: results.length - fired.length,
      falseDuringUpgrade: falsePages?.length ?? null,
      p0Seconds: p0.length === 0 ? null : Math.max(...p0.map(({ seconds }) => seconds)),
    },
    failures: [
      ...results.flatMap(({ name, failures }) => failures.map((failure) => `${name}: ${failure}`)),
      ...late.map(({ name, seconds }) => `${name}: the page took ${seconds} s, but the limit is ${P0_LIMIT_SECONDS} s`),
      ...(falsePages ?? []).map((labels) => `upgrades: false page ${JSON.stringify(labels)}`),
    ],
  };
}
