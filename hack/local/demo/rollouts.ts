import { setTimeout as sleep } from 'node:timers/promises';
import { AppDeployment } from '@sluice/api';
import { eventually, type KubeClient } from '@sluice/runtime';
import { type AppOutcome, deployApps } from '../../../cli/deploy/deploy-apps.ts';
import type { Step } from '../../../cli/screen/screen.ts';
import { type HeldConnections, holdConnections } from '../../../workloads/node-app/testing/load/hold-connections.ts';
import { DEMO_NAMESPACE, urls } from './endpoints.ts';
import { exactly, type Figure, informational } from './figures.ts';
import { OUTAGE_PATIENCE, requestWithRetries } from './request.ts';
import { type Demo, longestPause, perform } from './story.ts';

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
const RELEASE_MS = 60_000;
const REQUEST_EVERY_MS = 100;

/** Performs the initial deployment of both apps. Does nothing if both exist. */
export async function deployFirst(client: KubeClient, step: Step): Promise<void> {
  const current = await currentVersions(client);
  if (current.every((version) => version !== undefined)) return;
  const failed = (await roll(versions[0], step)).find(({ succeeded }) => succeeded !== true);
  if (failed) throw new Error(`${failed.app}: ${failed.line}`);
}

/** Rolls out another version of both apps, while clients hold connections to the current one and open new ones. */
export async function rollWhileHeld(demo: Demo): Promise<Figure[]> {
  const current = await currentVersions(demo.client);
  const next = versions.find((version) => !current.includes(version)) ?? versions[0];
  const figures: Figure[] = [];
  await perform(demo, 'Roll out both apps', async (step) => {
    const addresses = [urls.goApp, urls.nodeApp];
    // kube-proxy refuses connections to a node port for up to a second after its first pods have become ready.
    await Promise.all(addresses.map((url) => requestWithRetries(url, {})));
    const connections = await Promise.all(addresses.map((baseUrl) => holdConnections({ baseUrl, ...held })));
    const downgrade = next === versions[0] ? ' --downgrade' : '';
    demo.screen.line(`$ ./deploy-apps ${apps.join(' ')} --version ${next}${downgrade} --namespace ${DEMO_NAMESPACE}`);
    const stop = new AbortController();
    const releaseAfterTakeOver = async () => {
      await newPodsServe(demo.client, next);
      await sleep(LINGER_MS);
      return Promise.all(connections.map((one) => one.release(RELEASE_MS)));
    };
    const [outcomes, ledgers, ...pauses] = await Promise.all([
      roll(next, step, () => openSummary(connections)).finally(() => stop.abort()),
      releaseAfterTakeOver(),
      ...addresses.map((url) => measurePause(url, stop.signal)),
    ]);
    for (const { app, line } of outcomes) demo.screen.line(`${app}: ${line}`);
    const opened = ledgers.reduce((sum, ledger) => sum + ledger.opened, 0);
    const broken = ledgers.flatMap((ledger) => ledger.broken).length;
    const expected = apps.length * (held.webSockets + held.eventStreams + held.slowRequests);
    const pause = `${Math.max(...pauses)} ms`;
    figures.push(
      exactly('failed rollouts', outcomes.filter(({ succeeded }) => succeeded !== true).length, 0),
      exactly('connections held open during both rollouts', opened, expected),
      exactly('broken connections', broken, 0),
      informational('longest pause: roll out both apps', pause),
    );
    return `${broken} of ${opened} open connections broken; longest pause of requests ${pause}`;
  });
  return figures;
}

/** Sends requests on new connections until `signal` is aborted. Resolves to the longest time without a response. */
async function measurePause(url: string, signal: AbortSignal): Promise<number> {
  const startMs = performance.now();
  const responsesMs: number[] = [];
  while (!signal.aborted) {
    await requestWithRetries(url, { headers: { connection: 'close' } });
    responsesMs.push(performance.now());
    await sleep(REQUEST_EVERY_MS);
  }
  return longestPause(responsesMs, startMs, performance.now());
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
    const patience = { ...OUTAGE_PATIENCE, everyMs: 500 };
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
