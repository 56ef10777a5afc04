import { setTimeout as pause } from 'node:timers/promises';
import { eventually, type KubeClient, type ObjectKey, Pod } from '@sluice/runtime';
import { run } from '../cluster/command.ts';
import { clusterEnv } from '../cluster/env.ts';
import type { Kubectl } from './kubectl.ts';

const BOOT_LIMIT_MS = 300_000;

/**
 * Sends SIGKILL to all processes of a container of the kind cluster, from its node: nothing in it runs any more code, and the kubelet starts it
 * again. `name`: default the first one of the pod.
 */
export async function killContainer(client: KubeClient, key: ObjectKey, name?: string): Promise<void> {
  await (await killerOf(client, key, name))();
}

/** Resolves to what `killContainer` does, which then no longer asks the API server. */
export async function killerOf(client: KubeClient, key: ObjectKey, name?: string): Promise<() => Promise<void>> {
  const { node, id } = await containerOf(client, key, name);
  return () => onNode(node, `ctr -n k8s.io tasks kill -s SIGKILL ${id}`);
}

/** Stops the first process of a container for so many milliseconds. */
export async function freezeContainer(client: KubeClient, key: ObjectKey, name: string, ms: number): Promise<void> {
  const { node, id } = await containerOf(client, key, name);
  // By one shell, on the node: a command from here takes as long as the freeze.
  await onNode(node, `pid=${pidOf(id)}; kill -STOP $pid; sleep ${ms / 1_000}; kill -CONT $pid`);
}

/**
 * Has the kernel reject each write of the first process of a container to a file, as beyond a quota, until it ends. The volumes of a kind cluster are
 * folders on the disk of this machine, which cannot be filled for one of them.
 */
export async function rejectWrites(client: KubeClient, key: ObjectKey, name: string): Promise<void> {
  const { node, id } = await containerOf(client, key, name);
  // As its own user: root on a node may lack the capability for the limits of others.
  const asOwner = 'setpriv $(stat -c "--reuid %u --regid %g" /proc/$pid) --clear-groups';
  await onNode(node, `pid=${pidOf(id)}; ${asOwner} prlimit --pid $pid --fsize=0`);
}

/** For a shell on its node: the first process of a container. */
const pidOf = (id: string): string => `$(ctr -n k8s.io tasks ls | awk '$1 == "${id}" { print $2 }')`;

/** Stops everything on the node of a pod while `body` runs, as when its machine hangs. */
export async function withoutNode(client: KubeClient, key: ObjectKey, body: () => Promise<void>): Promise<void> {
  const { node } = await containerOf(client, key, undefined);
  await onEngine('pause', node);
  try {
    await body();
  } finally {
    await onEngine('unpause', node);
  }
}

/** Ends the node of a pod without a word, and starts it again. Resolves when the pod is known to run again: until then its status is old. */
export async function killNode(client: KubeClient, key: ObjectKey): Promise<void> {
  const { node, id } = await containerOf(client, key, undefined);
  await onEngine('kill', node);
  await onEngine('start', node);
  await eventually(`${key.name} runs again`, { limitMs: BOOT_LIMIT_MS, everyMs: 1_000 }, async () => {
    return (await containerOf(client, key, undefined)).id !== id;
  });
}

/** Drops what a pod sends, and with `both` what is sent to it too, for so many milliseconds. Its node still reaches it. */
export async function cutOffPod(client: KubeClient, key: ObjectKey, ms: number, both: boolean): Promise<void> {
  const { node } = await containerOf(client, key, undefined);
  const { podIP } = (await client.get(Pod, key))?.status ?? {};
  const rules = [`-s ${podIP} -j DROP`, ...(both ? [`-d ${podIP} -j DROP`] : [])];
  const each = (verb: string): string => rules.map((rule) => `iptables ${verb} FORWARD ${rule}`).join('; ');
  await onNode(node, `${each('-I')}; sleep ${ms / 1_000}; ${each('-D')}`);
}

/** Runs `body` while the API server stands still, and a while longer. Only what goes by the nodes works meanwhile. */
export async function withoutApiServer(ms: number, body: () => Promise<void>): Promise<void> {
  const { env } = await clusterEnv();
  const node = await run('docker', ['ps', '--filter', 'name=control-plane', '--format', '{{.Names}}'], { env });
  const signal = (name: string): Promise<void> => onNode(node.trim(), `kill -${name} $(pidof kube-apiserver)`);
  await signal('STOP');
  try {
    await body();
    await pause(ms);
  } finally {
    await signal('CONT');
  }
}

/** The kubelet starts a container late that ended several times. A new pod is started at once. */
export async function replaceWhoWaits(
  {
    client,
    kubectl,
    namespace,
  }: { readonly client: KubeClient; readonly kubectl: Kubectl; readonly namespace: string },
  pods: readonly string[],
): Promise<void> {
  for (const name of pods) {
    const { status } = (await client.get(Pod, { namespace, name })) ?? {};
    const all = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
    if (all.some(({ restartCount }) => restartCount > 1)) await kubectl('-n', namespace, 'delete', 'pod', name);
  }
}

async function onNode(node: string, script: string): Promise<void> {
  await onEngine('exec', node, 'sh', '-c', script);
}

async function onEngine(...args: string[]): Promise<void> {
  const { env } = await clusterEnv();
  await run('docker', args, { env });
}

async function containerOf(client: KubeClient, key: ObjectKey, name: string | undefined) {
  const pod = await client.get(Pod, key);
  const { containerStatuses = [], initContainerStatuses = [] } = pod?.status ?? {};
  const status = [...containerStatuses, ...initContainerStatuses].find(
    (one) => name === undefined || one.name === name,
  );
  const id = status?.containerID?.replace('containerd://', '');
  const node = pod?.spec?.nodeName;
  if (id === undefined || node === undefined) throw new Error(`pod ${key.name} has no running container ${name ?? ''}`);
  return { id, node };
}
