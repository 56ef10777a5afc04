/** Rolls out ordinary workloads with and without the drain agent, and compares what their clients saw. */
import { setTimeout as pause } from 'node:timers/promises';
import { Pod } from '@sluice/runtime';
import { expect } from 'vitest';
import { openPort } from '../../../hack/local/deploy/expose.ts';
import { waitFor } from '../../fixtures/cluster.ts';
import type { Drill } from '../../fixtures/drill.ts';
import { kubectlOn } from '../../fixtures/manifests.ts';
import { kubectlSluice } from '../../fixtures/plugin.ts';
import { type Clients, type Images, type OrdinaryWorkload, ordinaryWorkloads } from './ordinary-workloads.ts';

/** The workloads take six node ports, which must stay below the Gateway's. */
const FIRST_NODE_PORT = 30081;
const REQUEST_MS = 250;
const REQUEST_TIMEOUT_MS = 3_000;
const ROLLOUT_MS = 420_000;

interface Result {
  readonly requests: number;
  readonly failed: number;
  /** The longest time without a successful request. */
  readonly outageSeconds: number;
  readonly severed: number;
  /** The time from the start of the rollout until the last old pod was gone. */
  readonly rolloutSeconds: number;
  /** The sums of the operator's `DrainComplete` events. */
  readonly reported?: Readonly<Record<'drained' | 'closedByApp' | 'severed' | 'unknown', number>>;
}

/** A connection that is opened while its pod disappears gets no response at all. */
function inTime(request: Promise<boolean>): Promise<boolean> {
  return Promise.race([request, pause(REQUEST_TIMEOUT_MS, false)]);
}

async function sendRequests(
  clients: Clients,
  isOver: () => boolean,
): Promise<Pick<Result, 'requests' | 'failed' | 'outageSeconds'>> {
  const counts = { requests: 0, failed: 0, outageSeconds: 0 };
  let downSinceMs: number | undefined;
  for (; !isOver() || downSinceMs !== undefined; await pause(REQUEST_MS)) {
    const startMs = Date.now();
    counts.requests++;
    if (await inTime(clients.request())) {
      counts.outageSeconds = Math.max(counts.outageSeconds, Math.round((startMs - (downSinceMs ?? startMs)) / 1000));
      downSinceMs = undefined;
    } else {
      counts.failed++;
      downSinceMs ??= startMs;
    }
  }
  return counts;
}

async function reportedFor(
  { kubectl, namespace }: Drill,
  name: string,
  pods: number,
): Promise<NonNullable<Result['reported']>> {
  const selector = `--field-selector=reason=DrainComplete,involvedObject.name=${name}`;
  const reports = await waitFor(`the drain reports of ${name}`, async () => {
    const text = await kubectl('-n', namespace, 'get', 'events', selector, '-o', 'jsonpath={.items[*].message}');
    const found = [...text.matchAll(/(\d+) drained, (\d+) closed by the app, (\d+) severed, (\d+) unknown/g)];
    return found.length >= pods && found;
  });
  const sum = (index: number): number => reports.reduce((total, match) => total + Number(match[index]), 0);
  return { drained: sum(1), closedByApp: sum(2), severed: sum(3), unknown: sum(4) };
}

async function rollOut(
  drill: Drill,
  images: Images,
  one: OrdinaryWorkload,
  port: number,
  hasAgent: boolean,
): Promise<Result> {
  const { client, namespace } = drill;
  const name = `${one.name}-${hasAgent ? 'agent' : 'plain'}`;
  const manifestsOf = async (version: string): Promise<string> => {
    const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: one.manifests(name, images, version) });
    return hasAgent ? (await kubectlSluice(namespace, ['inject', '-f', '-'], list)).stdout : list;
  };
  const podsOf = async (version: string): Promise<Pod[]> => {
    const { items } = await client.list(Pod, { namespace, labelSelector: `app=${name}` });
    return items.filter(({ metadata }) => metadata.annotations?.version === version);
  };
  const isUp = async (version: string): Promise<boolean> => {
    const pods = await podsOf(version);
    const isReady = ({ status }: Pod) => status?.conditions?.some((is) => is.type === 'Ready' && is.status === 'True');
    return pods.length > 0 && pods.every(isReady) && inTime(one.responds(port));
  };
  const until = (what: string, is: () => Promise<boolean>) => waitFor(`${name} ${what}`, is, ROLLOUT_MS, 1_000);
  for (const [index, targetPort] of one.targets.entries())
    await openPort(client, { namespace, selector: { app: name }, targetPort, nodePort: port + index });
  const second = await manifestsOf('2');
  await kubectlOn(await manifestsOf('1'), 'apply', '-n', namespace);
  await until('is up', () => isUp('1'));
  const oldPods = (await podsOf('1')).length;

  await using cleanUp = new AsyncDisposableStack();
  const deleted = until('is deleted', async () =>
    (await podsOf('1')).every(({ metadata }) => metadata.deletionTimestamp),
  );
  const clients = await one.connect({ port, cleanUp, deleted });
  let isOver = false;
  const requests = sendRequests(clients, () => isOver);
  const startMs = Date.now();
  await kubectlOn(second, 'apply', '-n', namespace);
  await until('is replaced', async () => (await podsOf('1')).length === 0 && isUp('2'));
  const rolloutSeconds = Math.round((Date.now() - startMs) / 1000);
  isOver = true;
  const result = { ...(await requests), severed: await clients.severed, rolloutSeconds };
  return hasAgent ? { ...result, reported: await reportedFor(drill, name, oldPods) } : result;
}

/** Returns the results by workload, and a function that checks them once they have been reported. */
export async function compareDefaults(drill: Drill, images: Images): Promise<{ results: object; check(): void }> {
  const [plain = [], agent = []] = await drill.rounds('default settings', 2, async (round, step) => {
    step.update(round === 0 ? 'without the agent' : 'with the agent');
    const portOf = (index: number): number =>
      FIRST_NODE_PORT + ordinaryWorkloads.slice(0, index).flatMap(({ targets }) => targets).length;
    const results = await Promise.all(
      ordinaryWorkloads.map((one, index) => rollOut(drill, images, one, portOf(index), round === 1)),
    );
    await drill.kubectl('-n', drill.namespace, 'delete', 'deployments,statefulsets', '--all');
    return results;
  });
  const rows = ordinaryWorkloads.map((one, index) => ({ one, without: plain[index], withAgent: agent[index] }));
  return {
    results: Object.fromEntries(rows.map(({ one, without, withAgent }) => [one.name, { without, withAgent }])),
    check() {
      for (const { one, without, withAgent } of rows) {
        if (without === undefined || withAgent?.reported === undefined) throw new Error(`${one.name} has no result`);
        const { closedByApp, severed, unknown } = withAgent.reported;
        // During an outage, the number of failed requests only measures its length.
        if (!one.hasOutage) expect(withAgent.failed, `failed requests of ${one.name}`).toBe(0);
        expect(withAgent.severed, `severed connections of ${one.name}`).toBe(one.hasOutage ? without.severed : 0);
        expect(severed, `reported as severed for ${one.name}`).toBe(one.outlastsGracePeriod ? withAgent.severed : 0);
        expect(severed + unknown + closedByApp, `the report of ${one.name}`).toBeGreaterThanOrEqual(withAgent.severed);
        if (withAgent.severed === 0) expect(unknown, `the report of ${one.name}`).toBe(0);
      }
    },
  };
}
