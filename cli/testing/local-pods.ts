import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { ConfigMap, type KubeClient, keyOf, Pod } from '@sluice/runtime';

export interface PodContext {
  readonly client: KubeClient;
  readonly pod: Pod;
  /** The literal environment variables of the first container. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The file from the pod's ConfigMap. */
  readonly configFile: string;
  /** A directory that all pods share and that outlives them. */
  readonly folder: string;
}

interface LocalPod {
  readonly url: string;
  /** The environment of a command that runs in the pod. */
  readonly env?: NodeJS.ProcessEnv;
  stop(): Promise<void>;
}

/** Starts a pod's workload, and resolves when it serves. */
export type PodRunner = (context: PodContext) => Promise<LocalPod>;

export interface LocalPods {
  get(name: string): Promise<LocalPod>;
  stop(): Promise<void>;
}

/** Keeps a deleted pod until its workload has stopped. The API server would remove a pod without a node at once. */
const RUNNING = 'sluice.dev/test-kubelet';

/** Stands in for the kubelet in one namespace: runs the workload of each pod on this machine, and marks the pod ready. */
export function runPodsLocally(client: KubeClient, namespace: string, run: PodRunner): LocalPods {
  const folder = mkdtempSync(join(tmpdir(), 'sluice-pods-'));
  const running = new Map<string, { readonly pod: Pod; readonly started: Promise<LocalPod> }>();
  let isStopping = false;

  async function start(pod: Pod): Promise<LocalPod> {
    await client.mergePatch(Pod, keyOf(pod), { metadata: { finalizers: [RUNNING] } });
    const name = pod.spec?.volumes?.find(({ configMap }) => configMap)?.configMap?.name ?? '';
    const configFile = join(folder, `${pod.metadata.uid}.json`);
    writeFileSync(configFile, Object.values((await client.get(ConfigMap, { namespace, name }))?.data ?? {}).join(''));
    const env = Object.fromEntries(pod.spec?.containers[0]?.env?.map((one) => [one.name, one.value]) ?? []);
    const started = await run({ client, pod, env, configFile, folder });
    const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
    await client.mergePatch(Pod, keyOf(pod), { status }, { subresource: 'status' });
    return started;
  }

  async function sync(pods: readonly Pod[]): Promise<void> {
    const wanted = pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    const isWanted = (pod: Pod): boolean => wanted.some(({ metadata }) => metadata.uid === pod.metadata.uid);
    const deleted = [...running.values()].filter(({ pod }) => !isWanted(pod));
    await Promise.all(deleted.map(({ pod, started }) => stop(pod, started)));
    for (const pod of wanted) running.getOrInsertComputed(pod.metadata.name, () => ({ pod, started: start(pod) }));
  }

  async function stop(pod: Pod, started: Promise<LocalPod>): Promise<void> {
    await (await started).stop();
    running.delete(pod.metadata.name);
    await client.mergePatch(Pod, keyOf(pod), { metadata: { finalizers: null } });
  }

  const loop = (async () => {
    for (; !isStopping; await setTimeout(200)) await sync((await client.list(Pod, { namespace })).items);
  })();
  return {
    get: (name) => running.get(name)?.started ?? Promise.reject(new Error(`pod ${name} is not running`)),
    async stop() {
      isStopping = true;
      await loop;
      await sync([]);
      rmSync(folder, { recursive: true });
    },
  };
}
