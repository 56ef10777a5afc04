import { eventually, type KubeClient, Pod } from '@sluice/runtime';
import { during, type Screen } from '../../../cli/screen/screen.ts';
import { hasRegistry } from '../cluster/env.ts';
import { installAlertmanager } from '../deploy/alertmanager.ts';
import { GRAFANA_URL, installGrafana } from '../deploy/grafana.ts';
import type { Kubectl } from '../deploy/kubectl.ts';
import { installPrometheus, prebuiltPrometheusImage } from '../deploy/prometheus.ts';
import { activeTargets, loadedRules, type Target } from '../deploy/prometheus-api.ts';
import { type Figure, informational } from './figures.ts';
import { OUTAGE_PATIENCE } from './request.ts';

/** Where the demo's Prometheus comes from. `ready` is the published image, or one that has already been compiled. */
export type PrometheusSource = 'ready' | 'prebuilt' | 'compile' | 'none';

export const NO_MONITORING =
  'Monitoring was not started, because Prometheus would have to be compiled. To add it, which takes about 8 minutes once, run:\n  make demo COMPILE_PROMETHEUS=1';

/** Chooses the source of Prometheus. The demo compiles it only on request. */
export function choosePrometheus(host: {
  readonly mustCompile: boolean;
  readonly mayCompile: boolean;
  readonly canDownload: boolean;
}): PrometheusSource {
  if (!host.mustCompile) return 'ready';
  if (host.mayCompile) return 'compile';
  return host.canDownload ? 'prebuilt' : 'none';
}

/**
 * Installs Prometheus, Alertmanager and, if a registry is reachable, Grafana. Returns Grafana's address, or the reason
 * why it is not running, which does not fail the demo.
 */
export async function installMonitoring(screen: Screen, kubectl: Kubectl, source: PrometheusSource): Promise<Figure> {
  await during(screen, 'Prometheus', async (step) => {
    const image = source === 'prebuilt' ? await prebuiltPrometheusImage(step) : undefined;
    await installPrometheus(kubectl, step, {}, image);
    await installAlertmanager(kubectl, step);
  });
  if (!(await hasRegistry())) return informational('Grafana', 'not started, because it needs an image registry');
  const step = screen.step('Grafana');
  const outcome = await installGrafana(kubectl, step).then(
    () => `${GRAFANA_URL}/dashboards`,
    ({ message }: Error) => `did not start: ${message.replaceAll(/\s+/g, ' ').trim()}`,
  );
  step.done(outcome);
  return informational('Grafana', outcome);
}

/** Reports whether Prometheus scrapes every running pod, and how many alerting rules it evaluates. */
export async function monitoringFigures(client: KubeClient): Promise<Figure[]> {
  let targets: Figure | undefined;
  // New pods are scraped after a few seconds.
  await eventually('Prometheus to scrape every pod', OUTAGE_PATIENCE, async () => {
    targets = targetsFigure(await activeTargets(), (await client.list(Pod, {})).items);
    return targets.passed;
  }).catch((error) => {
    if (targets === undefined) throw error;
  });
  const rules = await eventually('the rules of Prometheus', OUTAGE_PATIENCE, loadedRules);
  const alerting = rules.filter(({ type }) => type === 'alerting').length;
  const failing = rules.filter(({ lastError }) => lastError !== undefined).length;
  return [
    ...(targets ? [targets] : []),
    {
      what: 'alerting rules (loaded, errors)',
      value: `${alerting}, ${failing}`,
      passed: alerting > 0 && failing === 0,
    },
  ];
}

/**
 * Passes if each port named `metrics` of each running pod is a target that is up. Prometheus also lists pods that are
 * starting or terminating, whose ports may be closed, so those are not counted.
 */
export function targetsFigure(targets: readonly Target[], pods: readonly Pod[]): Figure {
  const running = pods.filter(({ metadata, status }) => status?.phase === 'Running' && !metadata.deletionTimestamp);
  const expected = running.flatMap(({ metadata: { namespace, name }, spec }) =>
    [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
      .filter(({ ports }) => ports?.some((port) => port.name === 'metrics'))
      .map((container) => `${namespace}/${name}/${container.name}`),
  );
  const byName = new Map(
    targets.map((one) => [`${one.labels.namespace}/${one.labels.pod}/${one.labels.container}`, one]),
  );
  const down = expected.filter((name) => byName.get(name)?.health !== 'up');
  const reasons = down.map((name) => `; ${name}: ${byName.get(name)?.lastError || 'not scraped'}`);
  return {
    what: 'Prometheus targets (total, up)',
    value: `${expected.length}, ${expected.length - down.length}${reasons.join('')}`,
    passed: expected.length > 0 && down.length === 0,
  };
}
