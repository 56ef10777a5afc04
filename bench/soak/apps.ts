/**
 * `make bench-apps`: runs the operator bundle with many AppDeployments on a dedicated API server. The apps are created,
 * left idle for a while, and then all rolled out at once. There is no kubelet, so the benchmark marks pods ready as
 * soon as it sees them. Prints one line of JSON at the end.
 */

import { join, resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { AppDeployment } from '@sluice/api';
import { connectKubeconfig, eventually, type KubeClient, type KubeObject, Namespace } from '@sluice/runtime';
import { startControlPlane } from '../../test-harness/control-plane/index.ts';
import { recordFigures } from '../figures/record.ts';
import { startOperator } from './operator-process.ts';
import { forEach, readyPods } from './ready-pods.ts';
import { countsOf, quantileOf } from './reconcile-times.ts';

const NAMESPACES = 10;
const PODS = 4;
const REST_MS = 30_000;
const LIMIT_MS = 7_200_000;

const { values } = parseArgs({
  options: { apps: { type: 'string', default: '500' }, 'skip-rollout': { type: 'boolean' } },
});
const apps = Number(values.apps);
if (!Number.isInteger(apps) || apps < 1 || apps > 5_000) {
  console.error('--apps must be between 1 and 5000');
  process.exit(2);
}
const namespaces = Array.from({ length: NAMESPACES }, (_, index) => `apps-${index}`);

async function apply(client: KubeClient, version: string): Promise<void> {
  await forEach(
    Array.from({ length: apps }, (_, index) => index),
    async (index) => {
      const object: KubeObject & { spec: object } = {
        apiVersion: 'sluice.dev/v1alpha1',
        kind: AppDeployment.kind,
        metadata: { namespace: namespaces[index % NAMESPACES] ?? '', name: `app-${index}` },
        spec: {
          version,
          image: `example.org/app:${version}`,
          replicas: PODS,
          ports: [{ name: 'http', containerPort: 8080 }],
        },
      };
      await client.apply(AppDeployment, object, { fieldManager: 'bench' });
    },
  );
}

/** Resolves when all pods of all apps are ready at `version`. */
async function allRun(client: KubeClient, version: string): Promise<void> {
  await eventually(`all apps at ${version}`, { limitMs: LIMIT_MS, everyMs: Math.max(1_000, 4 * apps) }, async () => {
    const { items } = await client.list(AppDeployment, {});
    const there = items.filter(
      ({ status }) => status?.version === version && status.readyReplicas === PODS && status.replicas === PODS,
    );
    process.stderr.write(`${there.length} of ${apps} apps at ${version}\n`);
    return there.length === apps;
  });
}

const plane = await startControlPlane({
  crds: [join(resolve(import.meta.dirname, '../..'), 'crds')],
});
const { client, close } = await connectKubeconfig({ path: plane.kubeconfigPath });
const operator = await startOperator('apps', plane.kubeconfigPath, [], 512 * Math.ceil(apps / 1_000));
try {
  await forEach(namespaces, async (name) => {
    await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  });
  const stop = readyPods(client);
  /** Runs `work` and returns the elapsed seconds, and the operator's CPU seconds, reconcile latency and memory. */
  const measure = async (work: () => Promise<void>) => {
    const [began, cpu, counts] = [
      performance.now(),
      await operator.metric('process_cpu_seconds_total'),
      countsOf(await operator.metrics()),
    ];
    await work();
    const seconds = (performance.now() - began) / 1_000;
    const cpuSeconds = (await operator.metric('process_cpu_seconds_total')) - cpu;
    const after = countsOf(await operator.metrics());
    const ms = (share: number): number => Math.round(1_000 * quantileOf(counts, after, share));
    const { rssMb, heapMb } = await operator.holdings();
    return {
      seconds: Math.round(seconds),
      cpuSeconds: Number(cpuSeconds.toFixed(1)),
      reconcileMs: { p50: ms(0.5), p99: ms(0.99) },
      memoryMb: { rss: Math.round(rssMb), heap: Math.round(heapMb) },
    };
  };
  const deploy = async (version: string): Promise<void> => {
    await apply(client, version);
    await allRun(client, version);
  };
  const empty = await measure(async () => undefined);
  const made = await measure(() => deploy('1'));
  const rest = await measure(() => pause(REST_MS));
  const rolledOut = values['skip-rollout'] === true ? undefined : await measure(() => deploy('2'));
  await stop();
  const { rss, heap } = (rolledOut ?? rest).memoryMb;
  const memory = { emptyMb: empty.memoryMb, rssMb: rss, heapMb: heap };
  const restCpuPercent = Number(((100 * rest.cpuSeconds) / rest.seconds).toFixed(1));
  console.log(JSON.stringify({ apps, pods: apps * PODS, made, restCpuPercent, rolledOut, ...memory }));
  if (apps === 500) await recordFigures('bench-apps', { memory: { ours: [rest.memoryMb.rss] } });
} finally {
  close();
  await operator.stop();
  await plane.stop();
}
