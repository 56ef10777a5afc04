/** Workloads as their users write them, without any setting for the drain agent, and the clients of each. */
import { setTimeout as pause } from 'node:timers/promises';
import pg from 'pg';
import { CONDA_PREFIX } from '../../../hack/local/cluster/from-source/conda-image.ts';
import { startPrometheus } from '../../../test-harness/servers/prometheus.ts';
import { startGrpcCalls } from '../../../workloads/node-app/testing/load/grpc-calls.ts';
import { holdConnections } from '../../../workloads/node-app/testing/load/hold-connections.ts';
import { waitFor } from '../../fixtures/cluster.ts';
import { nginx, redis, succeeds, workload } from './servers.ts';

const STREAMS = 20;
/** How long the gRPC streams outlast the deletion of their pods. The server allows them 20 s after SIGTERM. */
const GRPC_LINGER_MS = 10_000;

export interface Images {
  readonly conda: string;
  readonly gracefulApp: string;
}

interface Session {
  /** The node port of the workload's clients. The next one is free for its scraper. */
  readonly port: number;
  readonly cleanUp: AsyncDisposableStack;
  /** Resolves when all old pods are terminating. */
  readonly deleted: Promise<unknown>;
}

export interface Clients {
  /** Sends one request, and resolves to whether it succeeded. */
  request(): Promise<boolean>;
  /** The long-lived connections. Resolves to the number that were severed. */
  readonly severed: Promise<number>;
}

export interface OrdinaryWorkload {
  readonly name: string;
  /** Whether no pod serves while the only one is replaced. */
  readonly hasOutage: boolean;
  /** After SIGTERM, the server waits for its clients until it is killed, so the report must count them as severed. */
  readonly outlastsGracePeriod?: true;
  /** The container ports behind the node ports. */
  readonly targets: readonly number[];
  /** The first object is the one that is rolled out. */
  manifests(name: string, images: Images, version: string): object[];
  responds(port: number): Promise<boolean>;
  connect(session: Session): Promise<Clients>;
}

function manifest(
  kind: string,
  name: string,
  image: string,
  version: string,
  fields: object,
  pod = (_: object): object => ({}),
) {
  const object = workload(kind, name, image, nginx, { version });
  const { spec } = object.spec.template;
  const [base = {}] = spec.containers;
  Object.assign(spec, pod(base), { containers: [{ ...base, ...fields }] });
  return object;
}

const listening = (name: string, port: number) => ({
  ports: [{ name, containerPort: port }],
  readinessProbe: { tcpSocket: { port }, periodSeconds: 2 },
});

async function countSevered(count: number, hold: () => Promise<boolean>): Promise<number> {
  return (await Promise.all(Array.from({ length: count }, hold))).filter((isComplete) => !isComplete).length;
}

async function downloads({ port }: Session): Promise<Clients> {
  return { request: () => nginx.responds(port), severed: countSevered(STREAMS, () => nginx.hold(port)) };
}

async function connectToPostgres(port: number): Promise<pg.Client | undefined> {
  const client = new pg.Client({ host: '127.0.0.1', port, user: 'postgres', connectionTimeoutMillis: 1_000 });
  return client
    .on('error', () => {})
    .connect()
    .then(
      () => client,
      () => undefined,
    );
}

async function postgresResponds(port: number): Promise<boolean> {
  const client = await connectToPostgres(port);
  const result = await client?.query('SELECT 1').catch(() => undefined);
  await client?.end();
  return result !== undefined;
}

/** initdb needs /bin/sh, which the image lacks. */
const START_POSTGRES = `export PATH=${CONDA_PREFIX}/bin:$PATH PGDATA=/data/db
  [ -d $PGDATA ] || { node -e "fs.symlinkSync('$BASH', '/bin/sh')"
    initdb --username postgres --no-sync && echo 'host all all all trust' >> $PGDATA/pg_hba.conf; }
  exec postgres -c listen_addresses='*' -c unix_socket_directories=/tmp`;

export const ordinaryWorkloads: readonly OrdinaryWorkload[] = [
  {
    name: 'grpc',
    hasOutage: false,
    targets: [9000],
    manifests: (name, { gracefulApp }, version) => [
      manifest('Deployment', name, gracefulApp, version, { command: undefined, ...listening('grpc', 9000) }),
    ],
    async responds(port) {
      const held = await holdConnections({ baseUrl: '', grpcStreams: 1, grpcAddress: `127.0.0.1:${port}` });
      return (await held.release()).broken.length === 0;
    },
    async connect({ port, cleanUp, deleted }) {
      const grpcAddress = `127.0.0.1:${port}`;
      const caller = cleanUp.use(startGrpcCalls(grpcAddress));
      const held = await holdConnections({ baseUrl: '', grpcStreams: STREAMS, grpcAddress });
      let reported = 0;
      return {
        // The caller sends its own requests over one channel. Each of its failures is reported once.
        async request() {
          const hasFailed = reported < caller.failures.length;
          if (hasFailed) reported++;
          return !hasFailed;
        },
        severed: deleted.then(() => pause(GRPC_LINGER_MS)).then(async () => (await held.release()).broken.length),
      };
    },
  },
  {
    name: 'scraped',
    hasOutage: false,
    targets: [8080, 9113],
    manifests(name, { conda }, version) {
      const ports = [
        { name: 'http', containerPort: 8080 },
        { name: 'http-metrics', containerPort: 9113 },
      ];
      return [manifest('Deployment', name, conda, version, { ports })];
    },
    responds: nginx.responds,
    async connect(session) {
      const prometheus = await startPrometheus([`127.0.0.1:${session.port + 1}`]);
      session.cleanUp.defer(() => prometheus.stop());
      await waitFor('the first scrape', async () => {
        const response = await fetch(`http://127.0.0.1:${prometheus.port}/api/v1/query?query=nginx_up`);
        return (await response.text()).includes('nginx_up');
      });
      return downloads(session);
    },
  },
  {
    name: 'sidecar',
    hasOutage: false,
    targets: [8081],
    manifests(name, { conda }, version) {
      const command = nginx.command.map((word) => word.replace('nginx.conf', 'proxy.conf'));
      const proxy = { name: 'proxy', command, restartPolicy: 'Always', ...listening('web', 8081) };
      return [
        manifest('Deployment', name, conda, version, {}, (base) => ({ initContainers: [{ ...base, ...proxy }] })),
      ];
    },
    responds: nginx.responds,
    connect: downloads,
  },
  {
    name: 'redis',
    hasOutage: true,
    targets: [8080],
    manifests(name, { conda }, version) {
      const spec = { clusterIP: 'None', selector: { app: name }, ports: [{ name: 'redis', port: 8080 }] };
      const command = [...redis.command, '--replicaof', name, '8080'];
      return [
        manifest('StatefulSet', name, conda, version, { command: redis.command }),
        { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec },
        manifest('StatefulSet', `${name}-replica`, conda, '1', { command }),
      ];
    },
    responds: (port) => succeeds(port, ['PING']),
    async connect({ port }) {
      // WAIT with a timeout of 0 returns only when the replica is connected.
      await waitFor('the replica', () => succeeds(port, ['WAIT', '1', '0']));
      return {
        request: () => succeeds(port, ['PING']),
        severed: countSevered(1, () => succeeds(port, ['BLPOP', 'jobs', '0'])),
      };
    },
  },
  {
    name: 'postgres',
    hasOutage: true,
    outlastsGracePeriod: true,
    targets: [5432],
    manifests(name, { conda }, version) {
      const volumeMounts = ['data', 'bin'].map((volume) => ({ name: volume, mountPath: `/${volume}` }));
      const fields = {
        command: [`${CONDA_PREFIX}/bin/bash`, '-c', START_POSTGRES],
        volumeMounts,
        ...listening('db', 5432),
      };
      const object = manifest('StatefulSet', name, conda, version, fields, () => ({
        volumes: [{ name: 'bin', emptyDir: {} }],
      }));
      const claim = {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '200Mi' } } },
      };
      return [{ ...object, spec: { ...object.spec, volumeClaimTemplates: [claim] } }];
    },
    responds: postgresResponds,
    async connect({ port }) {
      const pooled = await waitFor('a pooled connection', () => connectToPostgres(port));
      return {
        request: () => postgresResponds(port),
        severed: new Promise((resolve) => pooled.once('end', () => resolve(1))),
      };
    },
  },
];
