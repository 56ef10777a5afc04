/**
 * `make hold`: clients hold WebSockets, event streams, slow requests and gRPC streams open to two apps while the apps
 * are scaled down, a pod of each is evicted, the operator is killed and a new version is rolled out. Prints one line of
 * JSON when it finishes, and exits with 1 if a connection was broken or the operator's connection counts differ from
 * the clients'.
 */
import { parseArgs } from 'node:util';
import type { ConnectionOutcomes } from '@sluice/api';
import { eventually } from '@sluice/runtime';
import { during } from '../../../cli/screen/screen.ts';
import { exposeAt, openPort, podsOf } from '../../../hack/local/deploy/expose.ts';
import { killOperator } from '../../../hack/local/deploy/operator.ts';
import { gateway, installGateway, throughGateway } from '../../../hack/local/gateway/install.ts';
import { ask } from '../../../hack/local/gateway/request.ts';
import { countOf } from '../../../hack/test/flags.ts';
import { type HeldConnections, holdConnections } from '../../../workloads/node-app/load/hold-connections.ts';
import { APPS, type App, progressOf, RolloutEnvironment } from './environment.ts';

/** Node ports that the kind cluster maps to 127.0.0.1. */
const ports: Readonly<Record<App, number>> = { 'go-app': 30086, 'node-app': 30087 };
/** Only the Node.js app serves gRPC. */
const GRPC_PORT = 30088;
/** Slow requests outlast the rollout, so that each is open, and is counted, when its pod starts draining. */
const SLOW_SECONDS = 180;

/** The routes by which clients reach the pods. gRPC clients always use a Service. */
const routes = {
  service: undefined,
  gateway: throughGateway,
  ingress: (host: string) => ({ host, ingressClassName: gateway.ingressClass }),
} as const;
const hostOf = (app: App): string => `${app}.hold.example`;
const local = (port: number): string => `http://127.0.0.1:${port}`;

const { values } = parseArgs({
  options: { connections: { type: 'string', default: '2200' }, through: { type: 'string', default: 'service' } },
});
if (!Object.hasOwn(routes, values.through)) {
  console.error(`--through must be one of: ${Object.keys(routes).join(', ')}`);
  process.exit(2);
}
const route = routes[values.through as keyof typeof routes];
/**
 * The number of WebSockets and event streams for both apps together. The clients also open a tenth as many slow
 * requests, and a few gRPC streams.
 */
const connections = countOf('connections', values.connections, 1e9);
const each = Math.max(1, Math.round(connections / 4.4));

const spec = (app: App, version: string, replicas: number) => ({
  version,
  ...(route && { expose: route(hostOf(app)) }),
  replicas,
  ports: [
    { name: 'http', containerPort: 8080 },
    { name: 'grpc', containerPort: 9000 },
  ],
  drain: { mode: 'Connection', deadlineSeconds: 1_200, maxDraining: 100 },
});

const environment = await RolloutEnvironment.prepare('hold');
const { screen, client, kubectl, namespace } = environment;
if (route !== undefined) await during(screen, 'gateway', (step) => installGateway(kubectl, step));
const held = await during(screen, 'apps and connections', async (step) => {
  for (const app of APPS) await environment.apply(app, spec(app, '1', 4));
  for (const app of APPS) {
    await environment.reaches(app, 'the rollout of version 1', (seen) => progressOf(seen) === 'RolloutComplete');
    if (route === undefined) await exposeAt(client, namespace, app, ports[app]);
    else
      await eventually(
        `${app} responds at its host name`,
        { limitMs: 60_000 },
        async () => (await ask(hostOf(app))).status === 200,
      );
  }
  await openPort(client, { namespace, selector: podsOf('node-app'), targetPort: 'grpc', nodePort: GRPC_PORT });
  const all: HeldConnections[] = [];
  for (const app of APPS) {
    const at =
      route === undefined ? { baseUrl: local(ports[app]) } : { baseUrl: local(gateway.port), host: hostOf(app) };
    const streams = { webSockets: each, eventStreams: each, slowRequests: Math.ceil(each / 5) };
    const grpcStreams = app === 'node-app' ? Math.ceil(each / 10) : 0;
    const grpc = { grpcStreams, grpcAddress: `127.0.0.1:${GRPC_PORT}` };
    all.push(await holdConnections({ ...at, ...streams, ...grpc, slowSeconds: SLOW_SECONDS }));
    step.update(`${all.reduce((sum, one) => sum + one.ledger().open, 0)} open`);
  }
  return all;
});
const opened = held.map((one) => one.ledger().opened);
await during(screen, 'scaled down', async () => {
  for (const app of APPS) await environment.apply(app, spec(app, '1', 3));
  for (const app of APPS)
    await environment.reaches(app, 'one draining pod', ({ status }) => status?.drainingPods === 1);
});
await during(screen, 'evicted', async () => {
  for (const app of APPS) {
    const [name = ''] = await environment.livePods(app);
    // Retry, because a disruption budget that was just exhausted soon allows an eviction again.
    await eventually(`a pod of ${app} is evicted`, { limitMs: 120_000, everyMs: 1_000 }, async () => {
      await client.evict({ namespace, name });
      return true;
    });
  }
});
await during(screen, 'operator killed', () => killOperator(client));
await during(screen, 'rolled out', async (step) => {
  for (const app of APPS) await environment.apply(app, spec(app, '2', 3));
  for (const app of APPS) {
    const seen = await environment.reaches(app, 'version 2 takes over', ({ status }) => {
      const [newest, ...older] = status?.revisions ?? [];
      return newest?.version === '2' && newest.readyReplicas === 3 && older.every(({ replicas }) => replicas === 0);
    });
    step.update(`${app}: ${seen.status?.openConnections} open on ${seen.status?.drainingPods} pods`);
  }
});
const ledgers = await during(screen, 'connections closed', () => Promise.all(held.map((one) => one.release())));
const reports = await during(screen, 'connection reports', () =>
  Promise.all(
    APPS.map(async (app): Promise<ConnectionOutcomes | undefined> => {
      const seen = await environment.reaches(
        app,
        'the rollout of version 2',
        (one) => progressOf(one) === 'RolloutComplete',
      );
      return seen.status?.lastRollout?.connections;
    }),
  ),
);
await environment.end();
const severed = ledgers.reduce((sum, { broken }) => sum + broken.length, 0);
const reportEqualsLedger = reports.every((report, index) => {
  const { drained = 0, ...others } = report ?? {};
  return drained === opened[index] && Object.values(others).every((count) => count === 0);
});
const total = opened.reduce((sum, count) => sum + count, 0);
console.log(JSON.stringify({ held: total, severed, reportEqualsLedger, reports }));
process.exitCode = severed === 0 && reportEqualsLedger ? 0 : 1;
