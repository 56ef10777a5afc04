import { AppDeployment } from '@sluice/api';
import { eventually, type KubeClient } from '@sluice/runtime';
import { type AppOutcome, deployApps } from '../../../cli/deploy/deploy-apps.ts';
import type { Step } from '../../../cli/screen/screen.ts';
import {
  type HeldConnections,
  type HoldLedger,
  holdConnections,
} from '../../../workloads/node-app/testing/load/hold-connections.ts';
import { DEMO_NAMESPACE, urls } from './endpoints.ts';
import { exactly, type Figure, informational } from './figures.ts';
import type { NodeWatch } from './nodes.ts';
import { requestWithRetries } from './request.ts';

export const apps = ['go-app', 'node-app'] as const;
/**
 * The app versions. The demo rolls out the first one that neither app runs, so it alternates between the first two
 * unless a user starts another rollout.
 */
export const versions = ['1.0.0', '2.0.0', '3.0.0'] as const;

/**
 * The demo holds 25 connections to each app. A slow request is in flight when the rollout starts and completes after
 * the new pods are serving.
 */
const held = { webSockets: 10, eventStreams: 10, slowRequests: 5, slowSeconds: 15 } as const;
/**
 * How long the demo holds its connections to the old pods after the new pods take over, so that a connection cannot
 * pass the check merely by being closed early.
 */
const LINGER_MS = 5000;
const SILENCE_MS = 15_000;
const RELEASE_MS = 60_000;
const TAKE_OVER_DEADLINE_MS = 180_000;

/** Performs the initial deployment of both apps. Does nothing if both exist. */
export async function deployFirst(client: KubeClient, step: Step): Promise<void> {
  const current = await currentVersions(client);
  if (current.every((version) => version !== undefined)) return;
  const failed = (await roll(versions[0], step)).find(({ succeeded }) => succeeded !== true);
  if (failed) throw new Error(`${failed.app}: ${failed.line}`);
}

/**
 * Rolls out another version of both apps while holding connections to the current one, and counts broken connections.
 */
export async function rollWhileHeld(client: KubeClient, nodes: NodeWatch, step: Step): Promise<Figure[]> {
  const current = await currentVersions(client);
  const next = versions.find((version) => !current.includes(version)) ?? versions[0];
  step.update('opening 50 connections');
  // kube-proxy refuses connections to a node port for up to a second after its first pods have become ready.
  await Promise.all([urls.goApp, urls.nodeApp].map((url) => requestWithRetries(url, {})));
  const connections = await Promise.all([
    holdConnections({ baseUrl: urls.goApp, ...held }),
    holdConnections({ baseUrl: urls.nodeApp, ...held }),
  ]);
  const rollout = roll(next, step, () => openSummary(connections));
  // Prevent an unhandled rejection, because this promise is not awaited until later.
  rollout.catch(() => undefined);
  await newPodsServe(client, next);
  // Wait longer if a node was lost, because a broken stream to that node is detected only by its inactivity.
  await new Promise((settle) => setTimeout(settle, nodes.lost().length > 0 ? SILENCE_MS : LINGER_MS));
  const ledgers = await Promise.all(connections.map((one) => one.release(RELEASE_MS)));
  const outcomes = await rollout;
  step.done(`${[...new Set(current)].join(' and ')} → ${next}`);
  return [...heldFigures(ledgers, nodes), ...outcomes.map((outcome) => outcomeFigure(outcome, nodes))];
}

/** Reports the rollout's outcome from the resource's status, as a counterpart to the clients' own counts. */
function outcomeFigure({ app, succeeded, line }: AppOutcome, nodes: NodeWatch): Figure {
  return { what: `${app} rollout status`, value: line, passed: succeeded === true || nodes.lost().length > 0 };
}

function roll(version: string, step: Step, more: () => string = () => ''): Promise<AppOutcome[]> {
  // Allow downgrades, because the demo alternates between two versions.
  const report = (line: string): void => step.update(`${line}${more()}`);
  return deployApps({ apps, version, downgrade: true, namespace: DEMO_NAMESPACE, report });
}

async function currentVersions(client: KubeClient): Promise<(string | undefined)[]> {
  const found = await Promise.all(apps.map((name) => client.get(AppDeployment, { namespace: DEMO_NAMESPACE, name })));
  return found.map((app) => app?.spec.version);
}

/** Waits until all pods of the new revision are ready and the old pods are draining or deleted. */
async function newPodsServe(client: KubeClient, version: string): Promise<void> {
  for (const name of apps) {
    const patience = { limitMs: TAKE_OVER_DEADLINE_MS, everyMs: 500 };
    await eventually(`${name} ${version} receives all new traffic`, patience, () => servesOnly(client, name, version));
  }
}

async function servesOnly(client: KubeClient, name: string, version: string): Promise<boolean> {
  const app = await client.get(AppDeployment, { namespace: DEMO_NAMESPACE, name });
  const [newest, ...older] = app?.status?.revisions ?? [];
  return (
    newest?.version === version &&
    newest.readyReplicas === app?.spec.replicas &&
    older.every(({ replicas }) => replicas === 0)
  );
}

function openSummary(connections: readonly HeldConnections[]): string {
  const ledgers = connections.map((one) => one.ledger());
  const open = ledgers.reduce((sum, ledger) => sum + ledger.open, 0);
  const broken = ledgers.reduce((sum, ledger) => sum + ledger.broken.length, 0);
  return `; connections: ${open} open, ${broken} broken`;
}

function heldFigures(ledgers: readonly HoldLedger[], nodes: NodeWatch): Figure[] {
  const broken = ledgers.flatMap((ledger) => ledger.broken);
  const lost = broken.filter(({ pod }) => nodes.lostPod(pod));
  const expected = apps.length * (held.webSockets + held.eventStreams + held.slowRequests);
  const figures = [
    exactly(
      'connections held open during both rollouts',
      ledgers.reduce((sum, { opened }) => sum + opened, 0),
      expected,
    ),
    exactly('broken connections', broken.length - lost.length, 0),
  ];
  if (lost.length > 0)
    figures.push(informational(`connections lost with node ${nodes.lost().join(', ')}`, lost.length));
  return figures;
}
