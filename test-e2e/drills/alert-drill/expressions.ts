import type { Step } from '../../../cli/screen/screen.ts';
import { ruleSelectors } from '../../../config/alerts/source/selectors.ts';
import { dashboardQueries } from '../../../config/grafana/source/index.ts';
import { querySeries } from '../../../hack/local/deploy/prometheus-api.ts';
import { SCRAPE_SECONDS } from '../../fixtures/monitoring.ts';

/** Grafana's `$__rate_interval` is at least four scrape intervals. */
const RATE_WINDOW = `${4 * SCRAPE_SECONDS}s`;

/**
 * Returns the query of every panel and the series selectors of every rule. The whole expression of an alert has no
 * result without its fault.
 */
export function shippedExpressions(): string[] {
  const panels = dashboardQueries({}, RATE_WINDOW).map(({ expr }) => expr);
  // The sample apps never respond with a server error, so any status code counts.
  const selectors = ruleSelectors().map((selector) => selector.replace('code=~"5.."', 'code=~"..."'));
  // The drill runs no trade history. promtool tests those expressions, and trade-history.test.ts their metrics.
  // Nor does it run uptime probes, which uptime.integration.test.ts covers.
  // Its Prometheus scrapes neither the kubelets nor kube-state-metrics.
  const absent = /sluice_history_|sluice-uptime|sluice:probe_|^container_|^kube_pod_|^sluice:pod_(cpu|memory)_/;
  // It has no FleetUpgrade. The drill tenant-release receives that alert.
  const ofReleases = /sluice_fleet_upgrade_|type="UpToDate"/;
  const all = [...new Set([...panels, ...selectors])];
  return all.filter((expression) => !absent.test(expression) && !ofReleases.test(expression));
}

/** Rejects with a line for each expression that fails or has had no data since `start`, and each failed rule group. */
export async function checkExpressions(expressions: readonly string[], start: Date, step: Step): Promise<void> {
  const failures: string[] = [];
  for (const [index, expression] of expressions.entries()) {
    step.update(`${index} of ${expressions.length}`);
    try {
      if ((await querySeries(expression, start)).length === 0) failures.push(`no data for ${expression}`);
    } catch (error) {
      failures.push(`${expression}: ${(error as Error).message}`);
    }
  }
  const groups = await querySeries('prometheus_rule_evaluation_failures_total > 0');
  for (const labels of groups) failures.push(`a rule of the group ${labels.rule_group} failed to evaluate`);
  if (failures.length > 0) throw new Error(failures.join('\n'));
}
