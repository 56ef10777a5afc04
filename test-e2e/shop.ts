import { AppDeployment } from '@sluice/api';
import { ORDER_ANNOTATION } from '@sluice/contract';
import { ConfigMap, type KubeObject, Pod } from '@sluice/runtime';
import { type Cluster, conditionOf, useCluster, waitFor, withNamespace } from './cluster.ts';

// An app named shop, and a client inside the cluster: a new connection every 100 ms over the app's Service, and streams that are held.

let cluster: Cluster;
let image: string;

/** Call it in `beforeAll`. */
export async function useShop(): Promise<Cluster> {
  cluster = await useCluster();
  image = cluster.images['node-app'];
  return cluster;
}

/** The app: it answers, holds a stream until it is told of its drain, turns unready when told to, ends by itself after CRASH_AFTER seconds. */
const app = `
  const { createServer } = require('node:http');
  const http2 = require('node:http2');
  let bad = process.env.START_BAD === '1';
  const streams = new Set();
  process.on('SIGTERM', () => process.exit(0));
  const answer = (request, response) => {
    if (request.url === '/ready') return response.writeHead(bad ? 503 : 200).end();
    if (request.url === '/hold') {
      response.write('start\\n');
      const timer = setInterval(() => response.write('tick\\n'), 1000);
      streams.add(response);
      return response.on('close', () => clearInterval(timer));
    }
    if (request.url === '/drain') {
      for (const stream of streams) stream.end();
      return response.end();
    }
    response.writeHead(200, request.httpVersion === '1.1' ? { connection: 'close' } : {}).end(process.env.V);
  };
  createServer(answer).listen(Number(process.env.PORT || 8080));
  if (process.env.H2C_PORT) http2.createServer(answer).listen(Number(process.env.H2C_PORT));
  process.on('SIGUSR2', () => { bad = true; });
  if (process.env.CRASH_AFTER) setTimeout(() => process.exit(1), 1000 * Number(process.env.CRASH_AFTER));`;

/**
 * The client: a new connection every 100 ms to every port it is given, and HOLD streams; a line of counts each second. A busy machine may
 * answer late, a pod that is gone never does.
 */
const load = `
  const { get } = require('node:http');
  const counts = { ok: 0, failed: 0, held: 0, broken: 0, errors: {}, asked: 0 };
  const open = new Set();
  const failed = (error) => { counts.failed += 1; counts.errors[error] = (counts.errors[error] || 0) + 1; };
  const url = (port, path) => ({ host: 'shop', port, path, agent: false, timeout: 20000 });
  const ask = (port) => {
    const number = counts.asked++;
    open.add(number);
    const request = get(url(port, '/'), (response) => {
      response.resume();
      response.once('end', () => { if (response.statusCode === 200) counts.ok += 1; else failed(response.statusCode); });
    });
    request.once('timeout', () => request.destroy(new Error('timeout')));
    request.once('error', (error) => failed(error.code || error.message));
    request.once('close', () => open.delete(number));
  };
  const ports = process.env.PORTS.split(',');
  for (let n = 0; n < Number(process.env.HOLD || 0); n += 1) {
    const request = get({ ...url(ports[0], '/hold'), timeout: 0 }, (response) => {
      counts.held += 1;
      response.resume();
      response.once('close', () => { counts.broken += 1; });
    });
    request.once('error', () => { counts.broken += 1; });
  }
  setInterval(() => { for (const port of ports) ask(port); }, 100);
  setInterval(() => console.log(JSON.stringify({ ...counts, ended: Math.min(counts.asked, ...open) })), 1000);
  process.on('SIGTERM', () => process.exit(0));`;

export interface Counts {
  readonly ok: number;
  readonly failed: number;
  readonly held: number;
  readonly broken: number;
  readonly errors: Record<string, number>;
  /** Requests that were sent, and how many of them were sent before the oldest one that has no end yet. */
  readonly asked: number;
  readonly ended: number;
}

export interface Env {
  readonly [name: string]: string;
}

/** Fails at the first error response, but not at a response that a busy machine delays. */
export function readinessProbe(port: number) {
  return { httpGet: { path: '/ready', port }, periodSeconds: 1, timeoutSeconds: 20, failureThreshold: 1 };
}

/** The base case: 3 replicas, port http 8080. Each version is another program to Kubernetes by its variables. */
export function spec(version: string, env: Env = {}, more: object = {}): object {
  const container = {
    name: 'app',
    command: ['node', '/code/app.js'],
    env: Object.entries({ V: version, ...env }).map(([name, value]) => ({ name, value })),
    volumeMounts: [{ name: 'code', mountPath: '/code' }],
    readinessProbe: readinessProbe(8080),
    resources: { requests: { cpu: '10m', memory: '32Mi' } },
  };
  return {
    version,
    image,
    replicas: 3,
    ports: [{ name: 'http', containerPort: 8080 }],
    drain: { deadlineSeconds: 60 },
    progressDeadlineSeconds: 20,
    template: {
      spec: {
        terminationGracePeriodSeconds: 10,
        volumes: [{ name: 'code', configMap: { name: 'code' } }],
        containers: [container],
      },
    },
    ...more,
  };
}

/** An app in a namespace of its own, and what a test does with it. */
export interface Scene {
  readonly namespace: string;
  apply(spec: object): Promise<void>;
  /** What `kubectl sluice rollout` says, as an annotation. */
  order(text: string): Promise<void>;
  read(): Promise<AppDeployment>;
  reaches(what: string, passes: (app: AppDeployment) => boolean): Promise<AppDeployment>;
  /** Starts the client and resolves when it has been answered. */
  load(env?: Env): Promise<void>;
  counts(): Promise<Counts>;
  /** Sees so many more answers, and the end of everything that was asked by now. */
  seesMore(answers: number): Promise<Counts>;
}

export function scene(body: (scene: Scene) => Promise<void>): Promise<void> {
  return withNamespace(cluster, async (namespace) => {
    const code: KubeObject & { data: Record<string, string> } = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'code', namespace },
      data: { 'app.js': app, 'load.js': load },
    };
    await cluster.client.apply(ConfigMap, code, { fieldManager: 'test' });
    const key = { namespace, name: 'shop' };
    const read = async (): Promise<AppDeployment> => {
      const found = await cluster.client.get(AppDeployment, key);
      if (found === undefined) throw new Error('shop is gone');
      return found;
    };
    // Tests poll this, and each start of kubectl takes a fifth of a CPU second.
    const counts = async (): Promise<Counts> =>
      (await cluster.client.raw('GET', `/api/v1/namespaces/${namespace}/pods/load/log?tailLines=1`)) as Counts;
    await body({
      namespace,
      order: async (text) => {
        const annotations = { [ORDER_ANNOTATION]: `${text} ${Date.now()}` };
        await cluster.client.mergePatch(AppDeployment, key, { metadata: { annotations } });
      },
      read,
      counts,
      apply: async (some) => {
        const metadata = { name: 'shop', namespace };
        const object = { apiVersion: 'sluice.dev/v1alpha1', kind: 'AppDeployment', metadata, spec: some };
        await cluster.client.apply(AppDeployment, object, { fieldManager: 'test' });
      },
      // The time that it has is less than half of the longest drain here: whoever waits for that one is late.
      reaches: (what, passes) =>
        waitFor(what, async () => {
          const found = await read();
          if (found.status?.observedGeneration === found.metadata.generation && passes(found)) return found;
          const { conditions = [] } = found.status ?? {};
          throw new Error(conditions.map(({ type, status, reason }) => `${type}=${status} ${reason}`).join(', '));
        }),
      load: async (env = {}) => {
        await startLoad(namespace, env);
        await waitFor('the first answers', async () => (await counts()).ok > 10);
      },
      seesMore: async (answers) => {
        const { ok, asked } = await counts();
        return waitFor(`${answers} more answers`, async () => {
          const now = await counts();
          return now.ok >= ok + answers && now.ended >= asked ? now : undefined;
        });
      },
    });
    // Streams that the client still holds would keep the app's pods until their drain deadline.
    await cluster.kubectl('-n', namespace, 'delete', 'pod/load', '--ignore-not-found', '--wait=false');
  });
}

async function startLoad(namespace: string, env: Env): Promise<void> {
  const pod: KubeObject & Pick<Pod, 'spec'> = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'load', namespace },
    spec: {
      terminationGracePeriodSeconds: 1,
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: 'RuntimeDefault' } },
      volumes: [{ name: 'code', configMap: { name: 'code' } }],
      containers: [
        {
          name: 'load',
          image,
          command: ['node', '/code/load.js'],
          env: Object.entries({ PORTS: '8080', ...env }).map(([name, value]) => ({ name, value })),
          volumeMounts: [{ name: 'code', mountPath: '/code' }],
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
        },
      ],
    },
  };
  await cluster.client.apply(Pod, pod, { fieldManager: 'test' });
}

export const complete = (version: string) => (found: AppDeployment) =>
  conditionOf(found, 'Progressing')?.reason === 'RolloutComplete' && found.status?.version === version;
export const reasonIs = (type: string, reason: string) => (found: AppDeployment) =>
  conditionOf(found, type)?.reason === reason;
export const readyOf = (found: AppDeployment, version: string) =>
  found.status?.revisions?.find((one) => one.version === version)?.readyReplicas ?? 0;

export async function podsOf(namespace: string, version: string): Promise<Pod[]> {
  const { items } = await cluster.client.list(Pod, {
    namespace,
    labelSelector: `app.kubernetes.io/version=${version}`,
  });
  return items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
}
