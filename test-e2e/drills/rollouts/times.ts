/**
 * `make rollout-times`: measures how long idle and drained pods take to terminate, and how long clients still reach a
 * new version after its analysis metric starts failing. Prints one line of JSON when it finishes. The timings are not
 * guarantees, so they never fail the run.
 */
import { get } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { eventually, Pod } from '@sluice/runtime';
import { during } from '../../../cli/screen/screen.ts';
import { exposeAt } from '../../../hack/local/deploy/expose.ts';
import { countOf } from '../../../hack/test/flags.ts';
import { spread } from '../../../hack/test/statistics/statistics.ts';
import { holdConnections } from '../../../workloads/node-app/load/hold-connections.ts';
import { APPS, type App, progressOf, RolloutEnvironment } from './environment.ts';

/** Node ports that the kind cluster maps to 127.0.0.1. */
const ports: Readonly<Record<App, number>> = { 'go-app': 30086, 'node-app': 30087 };
const GONE_MS = 120_000;
/** Delay until the analysis metric fails, long enough for the new version to receive traffic. */
const TURNS_BAD_MS = 25_000;
const POLL_MS = 50;

/** The measurements of one round, in milliseconds. */
interface Times {
  readonly idlePodGone: number;
  readonly drainedPodGone: number;
  readonly badVersionGone: number;
}

/** Waits until the pod is deleted and resolves to the elapsed milliseconds. */
async function untilGone({ client, namespace }: RolloutEnvironment, name: string): Promise<number> {
  const from = performance.now();
  await eventually(`${name} is gone`, { limitMs: GONE_MS, everyMs: POLL_MS }, async () => {
    return (await client.get(Pod, { namespace, name })) === undefined;
  });
  return Math.round(performance.now() - from);
}

/** Deletes a pod without connections, and one with an event stream that is closed a little later. */
async function losePods(
  environment: RolloutEnvironment,
  app: App,
): Promise<Pick<Times, 'idlePodGone' | 'drainedPodGone'>> {
  const { kubectl, namespace } = environment;
  const held = await holdConnections({ baseUrl: `http://127.0.0.1:${ports[app]}`, eventStreams: 1 });
  const [busy = ''] = Object.keys(held.pods());
  const idle = (await environment.livePods(app)).find((name) => name !== busy) ?? '';
  await kubectl('-n', namespace, 'delete', 'pod', busy, idle, '--wait=false');
  const idlePodGone = await untilGone(environment, idle);
  await environment.reaches(app, 'the status counts the open stream', ({ status }) => status?.openConnections === 1);
  await held.release();
  return { idlePodGone, drainedPodGone: await untilGone(environment, busy) };
}

/** Resolves to the version that responds on a new connection, or to undefined if the request fails. */
function versionAt(port: number): Promise<string | undefined> {
  return new Promise((settle) => {
    const request = get(`http://127.0.0.1:${port}/?maxDelayMs=0`, { agent: false }, (response) => {
      text(response).then(
        (body) => settle(/"version":"([^"]*)"/.exec(body)?.[1]),
        () => settle(undefined),
      );
    });
    request.once('error', () => settle(undefined));
  });
}

/**
 * Rolls out a version whose analysis metric starts failing while it serves traffic. Resolves to the milliseconds for
 * which clients still reached it after that.
 */
async function measureBadVersionExposure(environment: RolloutEnvironment, app: App, version: string): Promise<number> {
  const badAtMs = Math.ceil((Date.now() + TURNS_BAD_MS) / 1_000) * 1_000;
  const isBad = { name: 'errors', query: `time() >= bool ${badAtMs / 1_000}`, max: '0' };
  const steps = [{ weight: 34, pauseSeconds: 600, analysis: [isBad.name] }];
  await environment.apply(app, { version, strategy: { type: 'Canary', canary: { steps } }, analysis: [isBad] });
  let lastMs = 0;
  let isBack = false;
  const clients = (async () => {
    while (!isBack) {
      if ((await versionAt(ports[app])) === version) lastMs = Date.now();
      await pause(POLL_MS);
    }
  })();
  await environment.reaches(app, `${version} is aborted`, (seen) => progressOf(seen) === 'RolloutAborted');
  await environment.reaches(
    app,
    'the rollback is complete',
    ({ status }) => status?.lastRollout?.completionTime !== undefined,
  );
  isBack = true;
  await clients;
  if (lastMs === 0) throw new Error(`no client reached ${version} of ${app}`);
  return Math.max(0, lastMs - badAtMs);
}

const { values } = parseArgs({ options: { rounds: { type: 'string', default: '20' } } });
const rounds = countOf('rounds', values.rounds, 1_000);
const environment = await RolloutEnvironment.prepare('rollout-times');
await during(environment.screen, 'apps', async () => {
  for (const app of APPS) await environment.apply(app, { version: 'good' });
  for (const app of APPS) {
    await environment.reaches(app, 'all pods', (seen) => progressOf(seen) === 'RolloutComplete');
    await exposeAt(environment.client, environment.namespace, app, ports[app]);
  }
});
const times = await during(environment.screen, 'rounds', async (step) => {
  const found: Times[] = [];
  const numbers = Array.from({ length: rounds }, (_, number) => number).values();
  const play = async (app: App): Promise<void> => {
    for (const number of numbers) {
      const lost = await losePods(environment, app);
      const badVersionGone = await measureBadVersionExposure(environment, app, `bad-${number}`);
      found.push({ ...lost, badVersionGone });
      await environment.apply(app, { version: 'good' });
      await environment.reaches(app, 'all pods', (seen) => progressOf(seen) === 'RolloutComplete');
      step.update(`${found.length} of ${rounds}: ${JSON.stringify(found.at(-1))}`);
    }
  };
  await Promise.all(APPS.map(play));
  return found;
});
await environment.end();
const figures = (name: keyof Times): object => {
  const { median, max } = spread(times.map((one) => one[name]));
  return { median, max };
};
const names = ['idlePodGone', 'drainedPodGone', 'badVersionGone'] as const;
console.log(JSON.stringify({ rounds, ms: Object.fromEntries(names.map((name) => [name, figures(name)])) }));
