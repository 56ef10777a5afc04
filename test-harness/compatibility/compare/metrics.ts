import { type BreakingChange, compareEntries, missingFrom } from './breaking-change.ts';

export interface Metric {
  readonly type: string;
  readonly labels: readonly string[];
}

/** Metrics by name. The name of a sample app's metric is followed by the app, as in `app_info (go-app)`. */
export type Metrics = Readonly<Record<string, Metric>>;

export function compareMetrics(before: Metrics, after: Metrics): BreakingChange[] {
  return compareEntries(
    before,
    after,
    (name) => ({
      item: `metric ${name}`,
      problem: 'was removed or renamed',
      remedy: 'Keep exporting it. To rename a metric, export both names.',
    }),
    (name, old, current) => {
      const item = `metric ${name}`;
      const problems = missingFrom(old.labels, current.labels).map((label) => `lost the label ${label}`);
      if (old.type !== current.type) problems.push(`changed from a ${old.type} to a ${current.type}`);
      return problems.map((problem) => ({ item, problem, remedy: 'Revert the change and add a new metric instead.' }));
    },
  );
}
