/** Finds the other workloads that an undo would change, because it writes earlier content back to a ConfigMap. */
import { AppDeployment } from '@sluice/api';
import { referencedNames } from '@sluice/contract';
import {
  ConfigMap,
  canonicalJson,
  controllerOf,
  Deployment,
  Job,
  type KubeClient,
  type KubeObject,
  Pod,
  ReplicaSet,
  type Resource,
  StatefulSet,
} from '@sluice/runtime';
import { DeployError } from '../errors.ts';
import { OptionalReads } from '../inventory/optional-reads.ts';
import type { CommandPlan } from './command-plan.ts';

const workloadKinds: readonly Resource[] = [
  AppDeployment,
  Deployment,
  StatefulSet,
  { ...Deployment, kind: 'DaemonSet', plural: 'daemonsets' },
  { ...Job, kind: 'CronJob', plural: 'cronjobs' },
  Pod,
];

/** Throws a DeployError that names the other users of each ConfigMap whose content the plan changes. */
export async function requireUnshared(client: KubeClient, app: AppDeployment, { restore }: CommandPlan): Promise<void> {
  const { namespace = '', name: appName } = app.metadata;
  const contentOf = async (name: string): Promise<string | undefined> => {
    const configMap = await client.get(ConfigMap, { namespace, name });
    return configMap && canonicalJson([configMap.data ?? {}, configMap.binaryData ?? {}]);
  };
  let workloads: KubeObject[] | undefined;
  for (const [name, snapshot] of Object.entries(restore?.snapshots ?? {})) {
    const content = await contentOf(name);
    if (content === undefined || content === (await contentOf(snapshot))) continue;
    workloads ??= await listWorkloads(client, namespace);
    const users = workloads
      .filter((one) => isOtherUser(one, name, appName))
      .map(({ kind, metadata }) => `${kind} ${metadata.name}`);
    if (users.length === 0) continue;
    throw new DeployError(
      `nothing was changed, because restoring ConfigMap ${name} would also affect ${users.join(', ')}. Pass --restore-shared to do that. To roll back only the code, set the version and image of ${appName} back`,
    );
  }
}

async function listWorkloads(client: KubeClient, namespace: string): Promise<KubeObject[]> {
  const reads = new OptionalReads();
  const lists = await Promise.all(
    workloadKinds.map(async (resource) => {
      const list = await reads.attempt(resource.plural, client.list(resource, { namespace }));
      return (list?.items ?? []).map((object) => ({ ...object, kind: resource.kind }));
    }),
  );
  return lists.flat();
}

/** An object that another one controls, such as the pod of a Deployment, is named through that controller. */
function isOtherUser(object: KubeObject & { readonly spec?: unknown }, configMap: string, appName: string): boolean {
  const isSelf = object.kind === AppDeployment.kind && object.metadata.name === appName;
  const isListedOwner = [...workloadKinds, ReplicaSet, Job].some(({ kind }) => kind === controllerOf(object)?.kind);
  return !isSelf && !isListedOwner && referencedNames(object.spec, 'ConfigMap').includes(configMap);
}
