import { AGENT_LABEL, DRAIN_ANNOTATION } from '@sluice/drain';
import { Lease, Pod } from '@sluice/runtime';
import { expect } from 'vitest';
import { loadCondaImage } from '../../hack/local/cluster/from-source/conda-image.ts';
import { openPort } from '../../hack/local/deploy/expose.ts';
import { startArgoRollouts } from '../../test-harness/servers/controllers.ts';
import { waitFor, waitForKubectl } from '../fixtures/cluster.ts';
import { type Drill, drill } from '../fixtures/drill.ts';
import { kubectlOn } from '../fixtures/manifests.ts';
import { kubectlSluice } from '../fixtures/plugin.ts';
import { selectOnly } from '../fixtures/variables.ts';
import { compareDefaults } from './drain-injection/default-settings.ts';
import { compareGateways } from './drain-injection/gateways.ts';
import { nginx, nginxFiles, packages, redis, type Server, workload } from './drain-injection/servers.ts';

const CLIENTS = 20;
const FIRST_NODE_PORT = 30084;

/** How a workload gets the drain agent, if it does. */
type Method = 'annotation' | 'plugin' | 'none';
interface Case {
  readonly name: string;
  readonly kind: string;
  readonly server: Server;
}

const cases: readonly Case[] = [
  { name: 'nginx', kind: 'Deployment', server: nginx },
  { name: 'redis', kind: 'StatefulSet', server: redis },
  { name: 'argo', kind: 'Rollout', server: nginx },
  { name: 'daemon', kind: 'DaemonSet', server: nginx },
];

/** Replaces a workload's pods while clients use them, and returns the number of severed connections. */
async function rollOut(
  { client, namespace }: Drill,
  image: string,
  method: Method,
  one: Case,
  nodePort: number,
): Promise<number> {
  const name = `${one.name}-${method}`;
  const release = async (version: string): Promise<void> => {
    // By default, the only pod of a StatefulSet does not wait for its clients.
    const mode = one.kind === 'StatefulSet' && { 'sluice.dev/drain-mode': 'Connection' };
    const annotations = { version, ...mode, ...(method === 'annotation' && { [DRAIN_ANNOTATION]: 'true' }) };
    const manifest = JSON.stringify(workload(one.kind, name, image, one.server, annotations));
    const injected =
      method === 'plugin' ? (await kubectlSluice(namespace, ['inject', '-f', '-'], manifest)).stdout : manifest;
    await kubectlOn(injected, 'apply', '-n', namespace);
  };
  const podsOf = async (version: string): Promise<Pod[]> => {
    const { items } = await client.list(Pod, { namespace, labelSelector: `app=${name}` });
    return items.filter(({ metadata }) => metadata.annotations?.version === version);
  };
  const isUp = async (version: string): Promise<boolean> => {
    const pods = await podsOf(version);
    return (
      pods.length > 0 &&
      pods.every(({ status }) => status?.containerStatuses?.[0]?.ready) &&
      one.server.responds(nodePort)
    );
  };
  await openPort(client, { namespace, selector: { app: name }, targetPort: 8080, nodePort });
  await release('1');
  await waitFor(`${name} is up`, () => isUp('1'), undefined, 1_000);

  let completed = 0;
  const clients = Array.from({ length: CLIENTS }, async () => {
    if (await one.server.hold(nodePort)) completed += 1;
  });
  await release('2');
  await waitFor(
    `the old pods of ${name} are deleted`,
    async () => (await podsOf('1')).every(({ metadata }) => metadata.deletionTimestamp),
    undefined,
    1_000,
  );
  expect(completed, `clients of ${name} that finished before their pod was deleted`).toBe(0);
  if (method !== 'none') {
    await waitForKubectl(`the status of ${name} counts the connections`, async () => {
      const { stdout } = await kubectlSluice(namespace, ['status', `${one.kind}/${name}`]);
      return (
        [...stdout.matchAll(/waiting for (\d+) open/g)].reduce((sum, [, open]) => sum + Number(open), 0) === CLIENTS
      );
    });
  }
  await Promise.all(clients);
  await waitFor(`${name} is replaced`, async () => (await podsOf('1')).length === 0 && isUp('2'), undefined, 1_000);
  return CLIENTS - completed;
}

/** Returns the connections that the leading operator has counted as drained, by workload. */
async function drainedByMetrics({ client, kubectl, namespace }: Drill): Promise<Record<string, number>> {
  const lease = await client.get(Lease, { namespace: 'sluice-system', name: 'sluice-operator' });
  const [leader = ''] = lease?.spec?.holderIdentity?.split('_') ?? [];
  const text = await kubectl(
    '-n',
    'sluice-system',
    'exec',
    leader,
    '--',
    'node',
    '-e',
    'fetch("http://localhost:9090/metrics").then((r) => r.text()).then(console.log)',
  );
  const series = new RegExp(
    `^sluice_injected_connections_total{namespace="${namespace}",kind="\\w+",name="(.+)",outcome="drained"} (\\d+)`,
    'gm',
  );
  return Object.fromEntries([...text.matchAll(series)].map(([, name, count]) => [name, Number(count)]));
}

/** Compares the ways to add the agent on each kind of workload. */
async function compareMethods(context: Drill, image: string): Promise<{ results: object; check(): void }> {
  const { client, kubectl, namespace, cleanUp } = context;
  cleanUp.defer(await startArgoRollouts(kubectl));
  const { stdout: policy } = await kubectlSluice(namespace, ['inject-policy']);
  await kubectlOn(policy, 'apply', '-n', namespace);
  cleanUp.defer(() => kubectlOn(policy, 'delete', '-n', namespace));
  await waitFor('the policy is in effect', async () => {
    const { template } = workload('Deployment', 'probe', image, nginx, { [DRAIN_ANNOTATION]: 'true' }).spec;
    const pod = { ...template, apiVersion: 'v1', kind: 'Pod', metadata: { ...template.metadata, name: 'probe' } };
    return ((await client.raw('POST', `/api/v1/namespaces/${namespace}/pods?dryRun=All`, pod)) as Pod).metadata
      .labels?.[AGENT_LABEL];
  });

  const methods: readonly Method[] = ['none', 'annotation', 'plugin'];
  const results = await context.rounds('rollouts', methods.length, async (round, step) => {
    const method = methods[round] as Method;
    step.update(`drain agent: ${method}`);
    const severed = cases.map(async (one, index) => [
      one.name,
      await rollOut(context, image, method, one, FIRST_NODE_PORT + index),
    ]);
    return [method, Object.fromEntries(await Promise.all(severed))];
  });
  const severed = Object.fromEntries(results);
  const drained = await waitForKubectl('the operator has counted every drain', async () => {
    const counts = await drainedByMetrics(context);
    return Object.values(counts).filter((count) => count >= CLIENTS).length === 2 * cases.length && counts;
  });
  const events = await kubectl('-n', namespace, 'describe', 'deployment', 'nginx-annotation');
  await kubectl('-n', namespace, 'delete', 'deployments,statefulsets,daemonsets,rollouts', '--all');
  const all = (count: number) => Object.fromEntries(cases.map(({ name }) => [name, count]));
  return {
    results: { clients: CLIENTS, severed, drained },
    check() {
      expect(severed).toEqual({ none: all(CLIENTS), annotation: all(0), plugin: all(0) });
      expect(events).toMatch(/DrainComplete .* 0 severed/);
    },
  };
}

drill(
  'third-party servers keep their connections through a rollout with the drain agent, and never fare worse',
  ['app-deployment'],
  async (context) => {
    const parts = selectOnly(['methods', 'defaults', 'gateways'], String);
    const conda = parts.some((part) => part !== 'gateways') ? await loadCondaImage(packages) : '';
    const files = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'files' }, data: nginxFiles };
    await kubectlOn(JSON.stringify(files), 'apply', '-n', context.namespace);
    const methods = parts.includes('methods') ? await compareMethods(context, conda) : undefined;
    const defaults = parts.includes('defaults')
      ? await compareDefaults(context, { conda, gracefulApp: context.images['graceful-app'] })
      : undefined;
    const gateways = parts.includes('gateways') ? await compareGateways(context) : undefined;
    context.report({ ...methods?.results, defaults: defaults?.results, gateways: gateways?.results });
    methods?.check();
    defaults?.check();
    gateways?.check();
  },
);
