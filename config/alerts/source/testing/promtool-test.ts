import { electionMetrics } from '../../../../operator/runtime/election/metrics.ts';
import { alerts } from '../index.ts';
import type { Cluster } from './scenarios.ts';
import { END, FAULT, NAME, REPAIR, type Series, type Signal, valueAt } from './series.ts';

type Labels = Readonly<Record<string, string>>;

/** How Prometheus scrapes the pods. */
export interface Scraping {
  readonly intervalSeconds: number;
  readonly honorLabels: boolean;
  /** Whether targets have the `app`, `name` and `node` labels that the provided PodMonitors add. */
  readonly relabel: boolean;
}

/** The time within which a P0 alert must fire. The rest of 120 s is for a scrape timeout and for Alertmanager. */
const P0_SECONDS = 105;

/** Returns an entry for the `tests` of a `promtool test rules` file. */
export function promtoolTest(cluster: Cluster, scraping: Scraping): object {
  const expected = expectedAlerts(cluster);
  const outages = expected.filter(({ priority }) => priority === 'P0');
  const check = (series: string, seconds: number, samples: readonly Labels[]): object => ({
    expr: `group without (alertstate, severity) (${series})`,
    eval_time: `${seconds}s`,
    exp_samples: samples.map((labels) => ({ labels: labelText(labels), value: 1 })),
  });
  return {
    interval: `${scraping.intervalSeconds}s`,
    input_series: inputSeries(cluster, scraping),
    promql_expr_test: [
      check('max_over_time(ALERTS{alertstate="firing"}[1d])', END, expected),
      check('ALERTS{alertstate="firing", priority="P0"}', FAULT + P0_SECONDS, outages),
      check('ALERTS{alertstate="firing", priority="P0"}', REPAIR - 1, outages),
      check('ALERTS{alertstate="firing", severity="critical"}', END, []),
    ],
  };
}

function expectedAlerts({ scenarios }: Cluster): Labels[] {
  return Object.entries(scenarios).flatMap(([namespace, { fires, labels }]) =>
    alerts
      .filter(({ name }) => fires.includes(name))
      .map(({ name: alertname, priority, subject }) => ({
        alertname,
        priority,
        ...(!['FleetUpgrade', 'Node', 'Operator'].includes(subject) && { kind: subject, namespace, name: NAME }),
        ...labels,
      })),
  );
}

function inputSeries({ operators, scenarios }: Cluster, scraping: Scraping): object[] {
  const operator = (ordinal: number): Labels => ({
    namespace: 'sluice-system',
    pod: `sluice-operator-5d8b6a7c9f-x2vq${ordinal}`,
    ...(scraping.relabel && { app: 'sluice-operator', node: `node-${ordinal}` }),
  });
  const ofScenario = (namespace: string, series: Series): object[] => {
    const { metric, labels, target } = series;
    if (series.isProbe) return [scraped(series, { namespace }, scraping)];
    if (target !== undefined) {
      const added = scraping.relabel && { app: target.app, name: NAME, node: 'node-0' };
      return [scraped(series, { namespace, pod: target.pod, ...added }, scraping)];
    }
    const own = { ...labels, ...(metric.labels.includes('namespace') && { namespace }) };
    return operators.map((up, ordinal) => scraped({ ...series, labels: own }, operator(ordinal), scraping, up));
  };
  return [
    ...operators.map((value, ordinal) =>
      scraped(
        { metric: electionMetrics.master, labels: { name: 'sluice-operator' }, value },
        operator(ordinal),
        scraping,
      ),
    ),
    ...Object.entries(scenarios).flatMap(([namespace, { series }]) =>
      series.flatMap((one) => ofScenario(namespace, one)),
    ),
  ];
}

/** Samples a series while `up` is defined, and resolves conflicts with target labels as Prometheus does. */
function scraped({ metric, labels, value }: Series, target: Labels, scraping: Scraping, up: Signal = 1): object {
  const { intervalSeconds, honorLabels } = scraping;
  const own = Object.entries(labels).map(([label, text]) => {
    if (!metric.labels.includes(label)) throw new Error(`${metric.name} has no label ${label}`);
    return [label in target && !honorLabels ? `exported_${label}` : label, text];
  });
  const times = Array.from({ length: END / intervalSeconds + 1 }, (_, index) => index * intervalSeconds);
  const values = times.map((time) => (valueAt(up, time) === undefined ? undefined : valueAt(value, time)) ?? 'stale');
  return { series: metric.name + labelText({ ...target, ...Object.fromEntries(own) }), values: values.join(' ') };
}

function labelText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([label, value]) => `${label}="${value}"`);
  return `{${pairs.join(', ')}}`;
}
