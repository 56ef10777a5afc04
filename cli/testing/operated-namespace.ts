import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  type Condition,
  type Controller,
  eventually,
  type KubeObject,
  Namespace,
  type Resource,
} from '@sluice/runtime';
import { inject, onTestFinished } from 'vitest';
import { startController } from '../../operator/controllers/testing/start-controller.ts';
import { controlPlaneBinaries } from '../../test-harness/control-plane/binaries.ts';
import type { Kubectl, KubectlResult } from '../plugin/kubectl.ts';
import type { CommandGroup } from '../plugin/plugin.ts';
import { currentCondition } from '../plugin/readiness.ts';
import { type PodRunner, runPodsLocally } from './local-pods.ts';
import { type PluginResult, runPlugin } from './run-plugin.ts';

/** Creates a namespace on the shared API server that `controllers` reconcile, and whose pods `runner` runs, for one test. */
export async function operatedNamespace(group: CommandGroup, controllers: readonly Controller[], runner?: PodRunner) {
  const kubeconfig = inject('kubeconfig');
  const namespace = `operated-${randomBytes(4).toString('hex')}`;
  const { client, stop } = await startController(kubeconfig, new RegExp(`^${namespace}$`), ...controllers);
  onTestFinished(stop);
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  const pods = runner && runPodsLocally(client, namespace, runner);
  onTestFinished(() => pods?.stop(), 180_000);

  // `exec` needs a kubelet, so its command runs here with the pod's environment.
  const kubectl: Kubectl = async (args, { input } = {}) => {
    if (!args.includes('exec')) return run((await controlPlaneBinaries()).kubectl, args);
    const pod = await pods?.get(args[args.indexOf('exec') + 1] ?? '');
    return run(process.execPath, args.slice(args.indexOf('node') + 1), pod?.env ?? {}, input);
  };
  return {
    client,
    namespace,
    urlOf: async (pod: string): Promise<string | undefined> => (await pods?.get(pod))?.url,
    /** Runs a command line whose arguments contain no spaces. */
    sluice: (line: string): Promise<PluginResult> =>
      runPlugin([group], [...line.split(' '), '--kubeconfig', kubeconfig, '-n', namespace], { kubectl }),
    create(resource: Resource, name: string, spec: object): Promise<KubeObject> {
      const object = { apiVersion: 'sluice.dev/v1alpha1', kind: resource.kind, metadata: { namespace, name }, spec };
      return client.create(resource, object);
    },
    /** Waits until a condition has `expected` as its status or reason. */
    until: (resource: Resource, name: string, type: string, expected = 'True'): Promise<Condition> =>
      eventually(`${type} of ${name} is ${expected}`, { limitMs: 180_000 }, async () => {
        const object = await client.get(resource, { namespace, name });
        const condition = object && currentCondition(object, type);
        if (condition?.status === expected || condition?.reason === expected) return condition;
        throw new Error(JSON.stringify(condition));
      }),
  };
}

function run(program: string, args: readonly string[], env = process.env, input?: string): Promise<KubectlResult> {
  return new Promise((resolve) => {
    execFile(program, args, { env }, (error, stdout, stderr) =>
      resolve({ code: error ? 1 : 0, stdout, stderr }),
    ).stdin?.end(input);
  });
}
