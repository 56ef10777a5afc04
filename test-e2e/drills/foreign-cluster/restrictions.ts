import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '@sluice/runtime';
import { type ForeignCluster, NAMESPACE, patience } from './cluster.ts';

export const OPERATOR_NAMESPACE = 'platform-operators';
export const PULL_SECRET = 'registry';

/** The `spec.pod` that a book or counter needs to run in the tainted pool under the quota. */
export const poolSettings = {
  nodeSelector: { pool: 'data' },
  tolerations: [{ key: 'dedicated', value: 'data', effect: 'NoSchedule' as const }],
  resources: { limits: { cpu: '2' } },
};

const labels = [
  'example.com/uid-range=1000680000',
  'pod-security.kubernetes.io/enforce=restricted',
  'sluice.dev/external-services=allowed',
];

/** Creates both namespaces with a UID range, a quota that demands limits, and the pull secret from `dockerConfig`. */
export async function restrictNamespaces(cluster: ForeignCluster, dockerConfig: string): Promise<void> {
  await cluster.apply(await readFile(join(import.meta.dirname, 'uid-policies.yaml'), 'utf8'));
  const credentials = `--from-file=.dockerconfigjson=${join(dockerConfig, 'config.json')}`;
  for (const namespace of [OPERATOR_NAMESPACE, NAMESPACE]) {
    const create = (...args: string[]): Promise<string> => cluster.kubectl('--namespace', namespace, 'create', ...args);
    await create('namespace', namespace);
    await cluster.kubectl('label', 'namespace', namespace, ...labels);
    await create('quota', 'compute', '--hard=requests.cpu=8,requests.memory=16Gi,limits.cpu=64,limits.memory=32Gi');
    await create('secret', 'generic', PULL_SECRET, '--type=kubernetes.io/dockerconfigjson', credentials);
  }
  await eventually('the UID policies are in effect', patience, async () => {
    const isAssigned = (await dryRunPod(cluster, {})).includes('runAsUser: 1000680000');
    const rejection = await dryRunPod(cluster, { runAsUser: 65_532 }).catch((error: Error) => error.message);
    return isAssigned && rejection.includes('must be in the range');
  });
}

function dryRunPod(cluster: ForeignCluster, ids: { readonly runAsUser?: number }): Promise<string> {
  const container = {
    name: 'probe',
    image: 'probe',
    resources: { limits: { cpu: '10m', memory: '16Mi' } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
  const securityContext = { ...ids, runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } };
  const overrides = JSON.stringify({ spec: { securityContext, containers: [container] } });
  return cluster.kubectl('run', 'probe', '--image=probe', `--overrides=${overrides}`, '--dry-run=server', '-o=yaml');
}
