/**
 * `make bench NAME=rollouts`: rolls out servers in four languages and nginx, none of which drain connections, while
 * clients hold streams open. It compares a Deployment, a Deployment with the commonly recommended preStop sleep, Argo
 * Rollouts with its most conservative strategy, and an AppDeployment. It uses the demo's ports, so run
 * `make demo-clean` first. Prints how many streams each method severed, followed by one line of JSON.
 */

import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { AppDeployment } from '@sluice/api';
import {
  apiVersionOf,
  connectKubeconfig,
  Deployment,
  eventually,
  type KubeObject,
  type Resource,
  systemClock,
} from '@sluice/runtime';
import { createScreen, during } from '../../cli/screen/screen.ts';
import { CONTEXT } from '../../hack/local/cluster/env.ts';
import { openPort, openPortName } from '../../hack/local/deploy/expose.ts';
import { kubectlFor } from '../../hack/local/deploy/kubectl.ts';
import { noisyNeighborWarnings } from '../../test-e2e/fixtures/noisy-neighbors.ts';
import { prepareCluster } from '../../test-e2e/fixtures/prepare-cluster.ts';
import { countOf } from '../../test-harness/flags.ts';
import { startArgoRollouts } from '../../test-harness/servers/controllers.ts';
import { type HeldConnections, holdConnections } from '../../workloads/node-app/testing/load/hold-connections.ts';
import { recordFigures } from '../figures/record.ts';
import { servers, serversImage } from './image.ts';

type Language = keyof typeof servers;

interface Rollout extends KubeObject {
  readonly status?: {
    readonly observedGeneration?: string;
    readonly phase?: string;
    readonly availableReplicas?: number;
  };
}
const Rollout: Resource<Rollout> = {
  group: 'argoproj.io',
  version: 'v1alpha1',
  kind: 'Rollout',
  plural: 'rollouts',
  namespaced: true,
};

const { values } = parseArgs({
  options: { streams: { type: 'string', default: '20' }, only: { type: 'string', default: '' } },
});
const streams = countOf('streams', values.streams, 1_000);
/** How long to observe the streams after a rollout. Must exceed the preStop sleep of `deployment-that-sleeps`. */
const WATCH_MS = 45_000;
const LIMIT_MS = 300_000;
const PODS = 3;

/**
 * Returns the container for a version. Versions differ only in the VERSION variable, which is enough to trigger a
 * rollout.
 */
const container = (image: string, language: Language, version: string) => ({
  name: 'app',
  image,
  command: servers[language],
  env: [{ name: 'VERSION', value: version }],
  ports: [{ name: 'http', containerPort: 8080 }],
  readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 },
  resources: { requests: { cpu: '10m', memory: '64Mi' } },
});
type Container = ReturnType<typeof container>;

interface RolloutMethod {
  readonly name: string;
  /** A NodePort that the kind cluster maps to 127.0.0.1. */
  readonly port: number;
  readonly resource: Resource<KubeObject>;
  spec(container: Container, version: string): object;
  /** Reports whether PODS pods of the version are ready and the old pods have been scaled down. */
  serves(version: string): Promise<boolean>;
}

/** The part of the spec that a Deployment and a Rollout have in common. */
function replicasOf(name: string, app: object): object {
  const labels = { way: name };
  return {
    replicas: PODS,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [app] } },
  };
}

function deployment(name: string, port: number, lifecycle: object): RolloutMethod {
  const strategy = { rollingUpdate: { maxSurge: '25%', maxUnavailable: 0 } };
  return {
    name,
    port,
    resource: Deployment,
    spec: (app) => ({ ...replicasOf(name, { ...app, ...lifecycle }), strategy }),
    async serves() {
      const { metadata, status } = (await client.get(Deployment, { namespace, name })) ?? {};
      const isCurrent = (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 1);
      return (
        isCurrent && status?.updatedReplicas === PODS && status.availableReplicas === PODS && status.replicas === PODS
      );
    },
  };
}

const appDeployment: RolloutMethod = {
  name: 'appdeployment',
  port: 30088,
  resource: AppDeployment,
  spec({ image, ...app }, version) {
    const template = { metadata: { labels: { way: this.name } }, spec: { containers: [app] } };
    return { version, image, replicas: PODS, ports: app.ports, template };
  },
  async serves(version) {
    const { metadata, status } = (await client.get(AppDeployment, { namespace, name: this.name })) ?? {};
    const [newest, ...older] = status?.revisions ?? [];
    const isCurrent = status?.observedGeneration === metadata?.generation;
    return (
      isCurrent &&
      newest?.version === version &&
      newest.readyReplicas === PODS &&
      older.every(({ replicas }) => replicas === 0)
    );
  },
};

/** Uses the blue-green strategy, which keeps old pods running for 30 s by default, longer than any other strategy. */
const argoRollouts: RolloutMethod = {
  name: 'argo-rollouts',
  port: 30085,
  resource: Rollout,
  spec(app) {
    return { ...replicasOf(this.name, app), strategy: { blueGreen: { activeService: openPortName(this.port) } } };
  },
  async serves() {
    const { metadata, status } = (await client.get(Rollout, { namespace, name: this.name })) ?? {};
    const isCurrent = status?.observedGeneration === String(metadata?.generation);
    return isCurrent && status?.phase === 'Healthy' && status.availableReplicas === PODS;
  },
};

const methods: readonly RolloutMethod[] = [
  deployment('deployment', 30086, {}),
  deployment('deployment-that-sleeps', 30087, { lifecycle: { preStop: { sleep: { seconds: 15 } } } }),
  argoRollouts,
  appDeployment,
];

const namespace = 'bench-rollouts';
const screen = createScreen(systemClock, process.stderr);
const kubectl = kubectlFor();
await prepareCluster(screen);
for (const line of await noisyNeighborWarnings(kubectl)) screen.line(line);
const { client, close } = await connectKubeconfig({ context: CONTEXT });

/**
 * Rolls out one language's server with all compared rollout methods concurrently, and counts the client streams that
 * each method severed.
 */
async function roll(language: Language, image: string): Promise<number[]> {
  const rollTo = async (version: string): Promise<void> => {
    for (const method of methods) {
      const { name, resource } = method;
      const spec = method.spec(container(image, language, version), version);
      const object = { apiVersion: apiVersionOf(resource), kind: resource.kind, metadata: { name, namespace }, spec };
      await client.apply(resource, object, { fieldManager: 'bench' });
    }
    for (const method of methods) {
      await eventually(
        `${language} ${version} is rolled out by ${method.name}`,
        { limitMs: LIMIT_MS, everyMs: 500 },
        () => method.serves(version),
      );
    }
  };
  await rollTo(`${language}-1`);
  // Wait for the endpoints to propagate to every node.
  await pause(5_000);
  const held: HeldConnections[] = [];
  for (const { port } of methods)
    held.push(await holdConnections({ baseUrl: `http://127.0.0.1:${port}`, eventStreams: streams }));
  await rollTo(`${language}-2`);
  await pause(WATCH_MS);
  const cut = held.map((one) => one.ledger().broken.length);
  await Promise.all(held.map((one) => one.release()));
  return cut;
}

await kubectl('delete', 'namespace', namespace, '--ignore-not-found');
await kubectl('create', 'namespace', namespace);
const image = await during(screen, 'servers', serversImage);
const stopArgo = await during(screen, 'Argo Rollouts', () => startArgoRollouts(kubectl));
for (const { name, port: nodePort } of methods) {
  await openPort(client, { namespace, selector: { way: name }, targetPort: 8080, nodePort });
}
const severed: Record<string, Record<string, number>> = {};
for (const language of (Object.keys(servers) as Language[]).filter((one) => one.includes(values.only))) {
  await during(screen, language, async (step) => {
    const cut = await roll(language, image);
    severed[language] = Object.fromEntries(methods.map(({ name }, index) => [name, cut[index] ?? Number.NaN]));
    step.done(JSON.stringify(severed[language]));
  });
}
await kubectl('-n', namespace, 'delete', 'appd,deployment,rollout', '--all', '--timeout=180s');
await kubectl('delete', 'namespace', namespace, '--wait=false');
close();
await stopArgo();
console.log(JSON.stringify({ streams, severed }));
const percentOf = (method: string): number[] =>
  Object.values(severed).map((counts) => (100 * Number(counts[method])) / streams);
await recordFigures('rollouts', {
  severed: { ours: percentOf(appDeployment.name), peer: percentOf(argoRollouts.name) },
  severedBySleep: { ours: percentOf(appDeployment.name), peer: percentOf('deployment-that-sleeps') },
});
