import type { Step } from '../../../cli/screen/screen.ts';
import type { Kubectl } from './kubectl.ts';
import { MONITORING_NAMESPACE } from './prometheus.ts';
import { rolledOut } from './rollout.ts';

/** URL of Grafana as seen from the host. */
export const GRAFANA_URL = 'http://127.0.0.1:30090';

/** Installs Grafana with Sluice's dashboards. It needs an image registry, and Prometheus must be installed first. */
export async function installGrafana(kubectl: Kubectl, step: Step): Promise<void> {
  step.update('config/grafana-server');
  await kubectl('apply', '--server-side', '--force-conflicts', '-k', 'config/grafana-server');
  await rolledOut(kubectl, MONITORING_NAMESPACE, 'deployment/grafana', step);
}
