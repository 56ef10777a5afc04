import { readFile, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join, resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { connectKubeconfig, keyOf, PersistentVolumeClaim, Pod } from '@sluice/runtime';
import { onTestFinished } from 'vitest';
import { controlPlaneBinaries } from '../../../../test-harness/control-plane/binaries.ts';
import { type ControlPlaneOptions, startControlPlane } from '../../../../test-harness/control-plane/index.ts';
import {
  type ServerProcess,
  startServer,
  whileRunning,
} from '../../../../test-harness/control-plane/server-process.ts';
import { readSnippets } from '../../../../test-harness/docs/blocks.ts';
import { run } from '../../../local/cluster/command.ts';
import { untilEstablished } from '../../../local/deploy/kubectl.ts';
import { chartDirectory, helmPath } from '../helm.ts';
import { helm, setValues } from './render.ts';

export const repository = resolve(import.meta.dirname, '../../../..');

const auth = { allowAnonymous: true };
const workloads = [
  ['AppDeployment', 'web', { version: 'v1', image: 'web:v1', ports: [{ name: 'http', containerPort: 8080 }] }],
  ['SequenceCounter', 'invoices', { auth, deletionPolicy: 'Delete' }],
  ['OrderBook', 'spot', { auth, deletionPolicy: 'Delete', symbols: [{ name: 'A-B', tickSize: '1', lotSize: '1' }] }],
] as const;

/** Starts a control plane for one test, with the namespace `shop`. It has no nodes, so pods are created but never run. */
export async function emptyCluster(namespace: string, options?: ControlPlaneOptions) {
  const plane = await startControlPlane(options);
  const operators: ServerProcess[] = [];
  const stopOperator = async (): Promise<void> => {
    for (const operator of operators.splice(0)) await operator.stop();
  };
  onTestFinished(async () => {
    await stopOperator();
    await plane.stop();
  });
  const { kubectl, directory, kubeconfigPath } = plane;
  await kubectl('create', 'namespace', 'shop');

  /** Reads one field of an object in the operator's namespace. */
  const field = (object: string, path: string) => kubectl('get', object, '-n', namespace, '-o', `jsonpath={${path}}`);
  const runHelm = (...args: string[]) => helm([...args, '--namespace', namespace], kubeconfigPath);

  /** Runs commands of the manual, in which `helm` and `kubectl` use this control plane. */
  async function shell(script: string): Promise<void> {
    const tools = [await helmPath(), (await controlPlaneBinaries()).kubectl];
    const path = [...tools.map((tool) => dirname(tool)), process.env.PATH].join(delimiter);
    const env = { ...process.env, PATH: path, KUBECONFIG: kubeconfigPath };
    await run('bash', ['-e', '-o', 'pipefail', '-c', script], { env });
  }

  async function file(name: string, content: string | object): Promise<string> {
    await writeFile(join(directory, name), typeof content === 'string' ? content : JSON.stringify(content));
    return join(directory, name);
  }

  /** Runs the operator from `source` as its pod would: with the installed flags, catalog and ServiceAccount. */
  async function startOperator(source = repository): Promise<void> {
    const pod = JSON.parse(await field('deployment/sluice-operator', '.spec.template.spec'));
    const catalog = await field(`configmap/${pod.volumes[0].configMap.name}`, '.data.catalog\\.yaml');
    const config = JSON.parse(await readFile(kubeconfigPath, 'utf8'));
    config.users[0].user.token = (await kubectl('create', 'token', pod.serviceAccountName, '-n', namespace)).trim();
    const env = [`KUBECONFIG=${await file('operator.kubeconfig', config)}`, `POD_NAMESPACE=${namespace}`];
    const flags = [...pod.containers[0].args, `--catalog=${await file('catalog.yaml', catalog)}`, '--metrics-port=0'];
    const command = ['env', '-i', ...env, process.execPath, join(source, 'operator/main.ts'), ...flags];
    operators.push(startServer('operator', command, directory));
  }

  /** Waits until `read` returns the `expected` text. Fails with the operator's log if the operator exits. */
  async function waitFor(read: () => Promise<string>, expected: string): Promise<void> {
    await whileRunning(operators, `the output "${expected}"`, { limitMs: 180_000, everyMs: 500 }, async () => {
      const actual = (await read()).trim();
      if (actual !== expected) throw new Error(`the output is "${actual}"`);
      return true;
    });
  }

  /** Marks every pod as ready and every claim that a pod uses as bound, until the test ends. */
  async function simulateNodes(): Promise<void> {
    const { client, close } = await connectKubeconfig({ path: kubeconfigPath });
    const ready = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
    const start = async (pod: Pod): Promise<void> => {
      const { namespace } = keyOf(pod);
      for (const name of pod.spec?.volumes?.flatMap((one) => one.persistentVolumeClaim?.claimName ?? []) ?? []) {
        const claim = await client.get(PersistentVolumeClaim, { namespace, name });
        const size = { accessModes: ['ReadWriteOnce'], capacity: claim?.spec?.resources?.requests };
        const spec = { ...size, claimRef: { namespace, name }, hostPath: { path: '/data' } };
        const volume = { metadata: { name: claim?.metadata.uid }, spec };
        await client.raw('POST', '/api/v1/persistentvolumes', volume).catch(() => {});
      }
      await client.mergePatch(Pod, keyOf(pod), { status: ready }, { subresource: 'status' });
    };
    let isOver = false;
    const loop = (async () => {
      for (; !isOver; await setTimeout(300)) {
        const { items } = await client.list(Pod, { fieldSelector: 'status.phase=Pending' });
        // A pod may have been deleted since the list.
        await Promise.allSettled(items.map(start));
      }
    })();
    onTestFinished(async () => {
      isOver = true;
      await loop;
      close();
    });
  }

  const resources = (path: string) => kubectl('get', 'appd,seqc,ob', '-n', 'shop', '-o', `jsonpath={.items[*]${path}}`);

  return {
    kubectl,
    kubeconfigPath,
    simulateNodes,
    file,
    helm: runHelm,
    shell,
    field,
    startOperator,
    stopOperator,
    waitFor,
    resources,
    install: (values: object = {}, flags: readonly string[] = [], chart = chartDirectory) =>
      runHelm('upgrade', '--install', 'sluice', chart, '--create-namespace', ...setValues(values), ...flags),

    /** Creates one resource of each kind in `shop`. */
    async createWorkloads(): Promise<void> {
      const items = workloads.map(([kind, name, spec]) => {
        return { apiVersion: 'sluice.dev/v1alpha1', kind, metadata: { name, namespace: 'shop' }, spec };
      });
      await untilEstablished(kubectl, 'crd', '--all');
      const list = await file('workloads.json', { apiVersion: 'v1', kind: 'List', items });
      await kubectl('create', '-f', list);
    },

    /** Clears the conditions of the resources, and waits until the operator has accepted them again and their pods exist. */
    async reconciled(): Promise<void> {
      for (const [kind, name] of workloads) {
        const patch = ['--subresource=status', '--type=merge', '-p', '{"status":{"conditions":null}}'];
        await kubectl('patch', kind, name, '-n', 'shop', ...patch);
        // Changes to the status alone do not trigger a reconcile.
        await kubectl('annotate', kind, name, '-n', 'shop', '--overwrite', `example.com/touched=${Date.now()}`);
      }
      await waitFor(() => resources('.status.conditions[?(@.type=="Accepted")].reason'), 'Valid Valid Valid');
      const owners = (path: string) =>
        kubectl('get', 'statefulsets,replicasets', '-n', 'shop', '-o', `jsonpath={.items[*]${path}}`);
      await waitFor(() => owners('.kind'), 'StatefulSet StatefulSet ReplicaSet');
      await waitFor(() => owners('.status.replicas'), await owners('.spec.replicas'));
    },

    /** Identifies everything whose replacement would restart a workload or lose data. */
    async workloadState() {
      const kinds = 'appd,seqc,ob,statefulsets,replicasets,pods,pvc,leases,services';
      const { items } = JSON.parse(await kubectl('get', kinds, '-n', 'shop', '-o', 'json'));
      return (items as { kind: string; metadata: Record<string, string>; spec: { template?: object } }[]).map(
        ({ kind, metadata: { name, uid, deletionTimestamp }, spec }) => ({
          kind,
          name,
          uid,
          deletionTimestamp, // Changing the template of a ReplicaSet replaces no pods.
          template: kind === 'StatefulSet' ? spec.template : undefined,
        }),
      );
    },
  };
}

/** Returns the command with which the manual releases kubectl's field ownership after a migration to Helm. */
export function releaseOwnershipCommand(): string {
  const command = readSnippets('operations/upgrades.md').find(({ text }) => text.startsWith('helm get manifest'));
  if (command === undefined) throw new Error("upgrades.md has no step that releases kubectl's ownership");
  return command.text;
}
