/**
 * Rolls out servers without shutdown code behind a Service, Traefik, nginx and Envoy, each as an AppDeployment and as a
 * Deployment, and compares what their clients saw. The cells run concurrently.
 */
import { AppDeployment, type ConnectionOutcomes } from '@sluice/api';
import { Pod } from '@sluice/runtime';
import { expect } from 'vitest';
import { during } from '../../../cli/screen/screen.ts';
import { openPort } from '../../../hack/local/deploy/expose.ts';
import { gateway, installGateway } from '../../../hack/local/gateway/install.ts';
import { conditionOf, waitFor } from '../../fixtures/cluster.ts';
import type { Drill } from '../../fixtures/drill.ts';
import { kubectlOn } from '../../fixtures/manifests.ts';
import { choiceVariable } from '../../fixtures/variables.ts';
import { CellClients } from './gateway-clients.ts';
import { type GatewayImages, loadGatewayImages } from './gateway-images.ts';
import {
  type Cell,
  kinds,
  programsManifest,
  proxyManifests,
  routes,
  servers,
  workloadManifests,
} from './gateway-manifests.ts';

const proxyPorts = { traefik: gateway.port, nginx: 30087, envoy: 30088 } as const;
const FIRST_SERVICE_PORT = 30081;
const POLL_MS = 1_000;
/** Longer than the default drain deadline, so that a pod which waits for it appears in the results. */
const ROLLOUT_MS = 1_200_000;
const FAST_PAUSE_MS = 200;
const KEEP_ALIVE_PAUSE_MS = 500;

/**
 * When the clients leave, counted from the old pod's deletion. The silent stream outlasts the default grace period and
 * the busy clients, so the pod has only idle connections for a while, of which one must not be closed.
 */
const leaveAfterMs = { busy: 25_000, silent: 45_000, fast: 60_000 } as const;

const loads = ['streams', 'fast requests'] as const;
type Load = (typeof loads)[number];

interface Failure {
  readonly reason: string;
  /** When the request failed, counted from the old pod's deletion. */
  readonly second: number;
}

interface Result extends Pick<Cell, 'route' | 'server' | 'kind'>, Pick<CellClients, 'requests' | 'streams' | 'cut'> {
  readonly load: Load;
  readonly failures: readonly Failure[];
  readonly secondsAfterDeletion: number;
  /** The time from the old pod's last response, or from its deletion if that is later, until it was gone. */
  readonly secondsAfterLastClient: number;
  readonly reported: ConnectionOutcomes | undefined;
  /** The first explanation of a held drain in the Progressing condition. */
  readonly held: string | undefined;
}

type Target = Cell & { readonly port: number };

function targetsIn(namespace: string): Target[] {
  const workloads = servers.flatMap((server) => kinds.map((kind) => ({ server, kind })));
  const through = choiceVariable('THROUGH', ['all', ...routes]);
  const selected = through === 'all' ? routes : [through];
  return selected.flatMap((route) =>
    workloads.map(({ server, kind }, index) => {
      const name = `${route}-${server}-${kind === 'Deployment' ? 'plain' : 'app'}`;
      const port = route === 'service' ? FIRST_SERVICE_PORT + index : proxyPorts[route];
      return { name, route, server, kind, port, host: `${name}.${namespace}.example` };
    }),
  );
}

function apply({ namespace }: Drill, items: readonly object[]): Promise<void> {
  return kubectlOn(items, 'apply', '-n', namespace);
}

/** The end of a cell's old pod, as the polls of all cells have seen it. */
interface Termination {
  deletedMs?: number;
  goneMs?: number;
  held?: string | undefined;
  reported?: ConnectionOutcomes | undefined;
}

/** Updates `terminations` until every pod of version `old` is gone and every AppDeployment has reported it. */
async function follow({ client, namespace }: Drill, terminations: ReadonlyMap<Target, Termination>, old: string) {
  const poll = async (): Promise<boolean> => {
    const { items: pods } = await client.list(Pod, { namespace, labelSelector: `version=${old}` });
    const nowMs = Date.now();
    const { items: apps } = await client.list(AppDeployment, { namespace });
    for (const [{ name }, seen] of terminations) {
      const pod = pods.find(({ metadata }) => metadata.labels?.app === name);
      if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) seen.deletedMs ??= nowMs;
      if (pod === undefined) seen.goneMs ??= nowMs;
      const app = apps.find(({ metadata }) => metadata.name === name);
      seen.held ??= /is held by .*/.exec(conditionOf(app, 'Progressing')?.message ?? '')?.[0];
      const rollout = app?.status?.lastRollout;
      if (rollout?.to !== old && rollout?.completionTime !== undefined) seen.reported = rollout.connections;
    }
    return [...terminations].every(([{ kind }, { goneMs, reported }]) => goneMs && (kind === 'Deployment' || reported));
  };
  await waitFor(`the pods of version ${old} are gone`, poll, ROLLOUT_MS, POLL_MS);
}

/** Opens the connections of a load, and returns the clients' loops. */
async function startLoad(
  clients: CellClients,
  load: Load,
  seen: Termination,
  stop: AbortSignal,
): Promise<Promise<void>[]> {
  const hasPassed = (ms: number) => (): boolean => stop.aborted || Date.now() >= (seen.deletedMs ?? Infinity) + ms;
  const fast = clients.sendRequests(FAST_PAUSE_MS, false, hasPassed(leaveAfterMs.fast));
  if (load === 'fast requests') return [fast];
  return [
    fast,
    clients.sendRequests(KEEP_ALIVE_PAUSE_MS, true, hasPassed(leaveAfterMs.busy)),
    clients.useStream(await clients.openStream(), () => false, hasPassed(leaveAfterMs.busy)),
    clients.useStream(await clients.openStream(), hasPassed(0), hasPassed(leaveAfterMs.silent)),
  ];
}

/** Replaces version `old` with the next one in every cell. */
async function rollOut(
  drill: Drill,
  images: GatewayImages,
  targets: Target[],
  load: Load,
  old: string,
): Promise<Result[]> {
  const runs = targets.map((target) => ({
    target,
    clients: new CellClients(target.port, target.host),
    seen: {} as Termination,
  }));
  for (const { target, clients } of runs)
    await waitFor(`${target.name} serves version ${old}`, async () => (await clients.request()) === old, ROLLOUT_MS);

  const failure = new AbortController();
  const loops: Promise<void>[] = [];
  // Starting all pods at once would saturate two cores, so a route begins when the previous one's new pods are up.
  const startRoutes = async (): Promise<void> => {
    for (const group of Map.groupBy(runs, ({ target }) => target.route).values()) {
      for (const { clients, seen } of group) loops.push(...(await startLoad(clients, load, seen, failure.signal)));
      await apply(
        drill,
        group.flatMap(({ target }) => workloadManifests(target, images, String(Number(old) + 1))),
      );
      const isDeleted = async () => failure.signal.aborted || group.every(({ seen }) => seen.deletedMs !== undefined);
      await waitFor('the old pods are deleted', isDeleted, ROLLOUT_MS);
    }
  };
  try {
    await Promise.all([startRoutes(), follow(drill, new Map(runs.map(({ target, seen }) => [target, seen])), old)]);
    await Promise.all(loops);
  } finally {
    failure.abort();
  }

  return runs.map(({ target: { route, server, kind }, clients, seen }) => {
    const { requests, failures, streams, cut } = clients;
    const { deletedMs = 0, goneMs = 0, reported, held } = seen;
    const lastClientMs = Math.max(deletedMs, clients.lastResponseMs.get(old) ?? 0);
    const secondsAfterDeletion = Math.round((goneMs - deletedMs) / 1000);
    const secondsAfterLastClient = Math.round((goneMs - lastClientMs) / 1000);
    return {
      load,
      route,
      server,
      kind,
      requests,
      failures: failures.map(({ reason, atMs }) => ({ reason, second: Math.round((atMs - deletedMs) / 1000) })),
      streams,
      cut,
      secondsAfterDeletion,
      secondsAfterLastClient,
      reported,
      held,
    };
  });
}

/**
 * Envoy responds with 503 if it reuses an idle connection just as the server closes it. Before the old pod's deletion,
 * which `follow` sees a few seconds late, no drain can have caused that.
 */
function isKeepAliveRace({ reason, second }: Failure): boolean {
  return second < -5 && reason.endsWith('reset reason: connection termination');
}

function checkResult({ load, route, server, failures, streams, cut, reported, held }: Result): void {
  const cell = `${server} behind ${route} under ${load}`;
  const failed = failures.filter((failure) => !isKeepAliveRace(failure));
  expect.soft({ failed, cut }, `the clients of ${cell}`).toEqual({ failed: [], cut: 0 });
  // An idle pool that held its pod until the deadline would count as severed.
  const unharmed = { closedByApp: 0, severedByDeadline: 0, severedByNode: 0, unknown: 0, podsWithoutReport: 0 };
  expect.soft(reported, `the report of ${cell}`).toMatchObject(unharmed);
  expect.soft(reported?.drained, `the drained connections of ${cell}`).toBeGreaterThanOrEqual(streams);
  if (load !== 'streams') return;
  const remedies = {
    service: /kubectl patch/,
    traefik: /Traefik's \S+idleConnTimeout/,
    nginx: /nginx's keepalive_timeout/,
    envoy: /held by Envoy Gateway/,
  };
  expect.soft(held, `the status of ${cell}`).toMatch(remedies[route]);
}

/** Returns the result of each cell under each load, and a function that checks them once they have been reported. */
export async function compareGateways(drill: Drill): Promise<{ results: object; check(): void }> {
  const { client, kubectl, namespace, screen } = drill;
  const targets = targetsIn(namespace);
  await during(screen, 'Traefik', (step) => installGateway(kubectl, step));
  const images = await during(screen, 'servers and gateways', loadGatewayImages);
  await apply(drill, [programsManifest(targets), ...targets.flatMap((one) => workloadManifests(one, images, '1'))]);
  // nginx resolves the names of the Services when it starts.
  await kubectl('-n', namespace, 'wait', '--for=condition=Ready', 'appd', '--all', `--timeout=${ROLLOUT_MS}ms`);
  await apply(drill, proxyManifests(targets, images));
  const open = (selector: Record<string, string>, nodePort: number) =>
    openPort(client, { namespace, selector, targetPort: 8080, nodePort });
  for (const proxy of ['nginx', 'envoy'] as const) await open({ 'app.kubernetes.io/name': proxy }, proxyPorts[proxy]);
  for (const { name, route, port } of targets) if (route === 'service') await open({ app: name }, port);

  const rounds = await drill.rounds('gateways', loads.length, async (round, step) => {
    const load = loads[round] as Load;
    step.update(load);
    const results = await rollOut(drill, images, targets, load, String(round + 1));
    for (const result of results) screen.line(JSON.stringify(result));
    return results;
  });
  // Deleting the proxies closes their pools, so that the pods that are deleted next need not wait for them.
  await kubectl('-n', namespace, 'delete', 'deployments', '--all');
  await kubectl('-n', gateway.namespace, 'rollout', 'restart', 'deployment/traefik');
  const results = rounds.flat();
  return {
    results,
    check() {
      for (const result of results) if (result.kind === 'AppDeployment') checkResult(result);
    },
  };
}
