/** Finds the other workloads that an undo would change, because it writes earlier content back to a ConfigMap. */
import { AppDeployment } from '@sluice/api';
import { referencedNames } from '@sluice/contract';
import { workloadOf } from '@sluice/drain';
import { ConfigMap, canonicalJson, type KubeClient, Pod } from '@sluice/runtime';
import { DeployError } from '../errors.ts';
import { OptionalReads } from '../inventory/optional-reads.ts';
import { ownerOf } from '../inventory/pods.ts';
import type { CommandPlan } from './command-plan.ts';

/** Throws a DeployError that names the other users of each ConfigMap whose content the plan changes. */
export async function requireUnshared(client: KubeClient, app: AppDeployment, { restore }: CommandPlan): Promise<void> {
  const { namespace = '', name: appName } = app.metadata;
  const reads = new OptionalReads();
  const contentOf = async (name: string): Promise<string | undefined> => {
    const configMap = await client.get(ConfigMap, { namespace, name });
    return configMap && canonicalJson([configMap.data ?? {}, configMap.binaryData ?? {}]);
  };
  for (const [name, snapshot] of Object.entries(restore?.snapshots ?? {})) {
    const content = await contentOf(name);
    if (content === undefined || content === (await contentOf(snapshot))) continue;
    const apps = await reads.attempt('AppDeployments', client.list(AppDeployment, { namespace }));
    const pods = await reads.attempt('pods', client.list(Pod, { namespace }));
    const users = otherUsers(name, appName, apps?.items ?? [], pods?.items ?? []);
    if (users.length === 0) continue;
    throw new DeployError(
      `nothing was changed, because restoring ConfigMap ${name} would also affect ${users.join(', ')}. Pass --restore-shared to do that, or set the version and image of ${appName} back to keep the ConfigMap`,
    );
  }
}

function otherUsers(
  configMap: string,
  appName: string,
  apps: readonly AppDeployment[],
  pods: readonly Pod[],
): string[] {
  const usesIt = (spec: unknown): boolean => referencedNames(spec, 'ConfigMap').includes(configMap);
  const ofApps = apps
    .filter(({ metadata, spec }) => metadata.name !== appName && usesIt(spec.template?.spec))
    .map(({ metadata }) => `AppDeployment ${metadata.name}`);
  const ofPods = pods
    .filter((pod) => ownerOf(pod)?.kind !== AppDeployment.kind && pod.status?.phase === 'Running' && usesIt(pod.spec))
    .map(workloadOf)
    .map(({ kind, name }) => `${kind} ${name}`);
  return [...new Set([...ofApps, ...ofPods])];
}
