import { stringify } from 'yaml';
import type { GeneratedFile, Generator } from '../../../hack/build/generate/generator.ts';
import type { DashboardDefinition } from './dashboard.ts';
import { dashboards, detailDashboards, overviewDashboards } from './index.ts';
import { renderDashboard } from './render.ts';

export const dashboardGenerator: Generator = {
  name: 'dashboards',
  directories: ['config/grafana'],
  files: () => [...dashboards.map(dashboardFile), kustomization()],
};

function dashboardFile(dashboard: DashboardDefinition): GeneratedFile {
  const content = `${JSON.stringify(renderDashboard(dashboard), null, 2)}\n`;
  return { path: `config/grafana/${dashboard.uid}.json`, content };
}

/** Generates a ConfigMap that the Grafana Helm chart's dashboard sidecar discovers by its label. */
function configMap(name: string, contents: readonly DashboardDefinition[]): object {
  return {
    name,
    files: contents.map(({ uid }) => `${uid}.json`),
    options: {
      // Keep the name stable, so that the sidecar replaces the dashboards instead of adding a second set.
      disableNameSuffixHash: true,
      labels: { grafana_dashboard: '1' },
      annotations: { grafana_folder: 'Sluice' },
    },
  };
}

function kustomization(): GeneratedFile {
  const yaml = stringify({
    apiVersion: 'kustomize.config.k8s.io/v1beta1',
    kind: 'Kustomization',
    namespace: 'sluice-monitoring',
    // One ConfigMap would exceed the 256 KiB that a client-side apply can record.
    configMapGenerator: [
      configMap('sluice-dashboards', detailDashboards),
      configMap('sluice-overview-dashboards', overviewDashboards),
    ],
  });
  return {
    path: 'config/grafana/kustomization.yaml',
    content: `# Generated from config/grafana/source by \`make generate\`; do not edit.\n${yaml}`,
  };
}
