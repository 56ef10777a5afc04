import { Pod } from '@sluice/runtime';
import { PROMETHEUS_VERSION } from '../../../hack/local/cluster/from-source/go-programs.ts';
import { onControlPlane, restricted } from '../../fixtures/client-pod.ts';
import { type Forwarded, portForward, waitFor } from '../../fixtures/cluster.ts';
import type { Drill } from '../../fixtures/drill.ts';
import { kubectlOn } from '../../fixtures/manifests.ts';

/** Applies objects, and returns a function that deletes them and waits for their dependents. */
export async function applyObjects(items: readonly object[]): Promise<() => Promise<void>> {
  await kubectlOn(items, 'apply', '--server-side', '--force-conflicts');
  return () => kubectlOn(items, 'delete', '--ignore-not-found', '--cascade=foreground', '--timeout=180s');
}

/** Returns a ServiceAccount in `namespace` that may discover pods. */
export function prometheusAccess(namespace: string): object[] {
  const name = `prometheus-${namespace}`;
  const rbac = 'rbac.authorization.k8s.io';
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace, name: 'prometheus' } },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'ClusterRole',
      metadata: { name },
      rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get', 'list', 'watch'] }],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'ClusterRoleBinding',
      metadata: { name },
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name },
      subjects: [{ kind: 'ServiceAccount', namespace, name: 'prometheus' }],
    },
  ];
}

/** Returns a Prometheus resource that selects all PodMonitors and rules, unless `spec` has other selectors. */
export function prometheusResource(namespace: string, image: string, spec: object): object {
  const command = ['prometheus-config-reloader'];
  return {
    apiVersion: 'monitoring.coreos.com/v1',
    kind: 'Prometheus',
    metadata: { namespace, name: 'drill' },
    spec: {
      image,
      version: `v${PROMETHEUS_VERSION}`,
      serviceAccountName: 'prometheus',
      podMetadata: { labels: { 'metrics.sluice.dev/scraper': 'true' } },
      scrapeInterval: '10s',
      podMonitorNamespaceSelector: {},
      podMonitorSelector: {},
      ruleNamespaceSelector: {},
      ruleSelector: {},
      ...onControlPlane,
      securityContext: { ...restricted.pod, fsGroup: restricted.pod.runAsUser },
      initContainers: [{ name: 'init-config-reloader', command }],
      containers: [{ name: 'config-reloader', command }],
      ...spec,
    },
  };
}

/** Waits until the pod of that Prometheus is ready, and forwards a local port to it. */
export async function connectPrometheus({ client, namespace }: Drill): Promise<Forwarded> {
  const name = 'prometheus-drill-0';
  await waitFor('Prometheus is ready', async () => {
    const pod = await client.get(Pod, { namespace, name });
    return pod?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True');
  });
  return portForward(namespace, name, 9090);
}
