/**
 * `make rollouts`: repeatedly rolls out two apps on the kind cluster with every strategy, while an in-cluster client
 * sends requests as fast as the apps respond, on half of its connections through a Gateway. Prints one line of JSON
 * when it finishes, and exits with 1 if a request failed or a connection was broken.
 */
import { parseArgs } from 'node:util';
import { AppDeployment } from '@sluice/api';
import { ROLLOUT_ACTION_ANNOTATION, rolloutActions } from '@sluice/contract';
import { eventually } from '@sluice/runtime';
import { during } from '../../../cli/screen/screen.ts';
import { installGateway, throughGateway } from '../../../hack/local/gateway/install.ts';
import { countOf } from '../../../hack/test/flags.ts';
import { finishRequestFlow, type RequestLine, startRequestFlow } from '../../fixtures/request-flow.ts';
import { APPS, type App, progressOf, RolloutEnvironment } from './environment.ts';

const step = { pauseSeconds: 2, autoPromote: true };
/** The scenarios that the rollouts cycle through. */
const scenarios: readonly { readonly name: string; readonly strategy: object; readonly isAborted?: true }[] = [
  { name: 'rolling', strategy: { type: 'Rolling' } },
  {
    name: 'canary',
    strategy: { type: 'Canary', canary: { steps: [34, 67].map((weight) => ({ ...step, weight })) } },
  },
  { name: 'blue-green', strategy: { type: 'BlueGreen' } },
  {
    name: 'canary, aborted',
    strategy: { type: 'Canary', canary: { steps: [{ ...step, weight: 34, autoPromote: false }] } },
    isAborted: true,
  },
];
const scenarioOf = (number: number) => scenarios[number % scenarios.length] as (typeof scenarios)[number];

const hostOf = (app: App): string => `${app}.rollouts.example`;

async function rollOut(environment: RolloutEnvironment, app: App, number: number): Promise<void> {
  const { strategy, isAborted } = scenarioOf(number);
  const version = `r${number}`;
  const isAt = (reason: string) => (seen: AppDeployment) =>
    progressOf(seen) === reason && seen.status?.lastRollout?.to === version;
  const isOver = (reason: string) => (seen: AppDeployment) =>
    isAt(reason)(seen) && seen.status?.lastRollout?.completionTime !== undefined;
  const expose = throughGateway(hostOf(app));
  await environment.apply(app, { version, strategy, expose, drain: { deadlineSeconds: 120 } });
  if (isAborted !== true) {
    await environment.reaches(app, `the rollout of ${version}`, isOver('RolloutComplete'));
    return;
  }
  await environment.reaches(app, `the canary step of ${version}`, isAt('StepInProgress'));
  const metadata = { annotations: { [ROLLOUT_ACTION_ANNOTATION]: `${rolloutActions.abort} ${version}` } };
  await environment.client.mergePatch(AppDeployment, { namespace: environment.namespace, name: app }, { metadata });
  await environment.reaches(app, `the rollback of ${version}`, isOver('RolloutAborted'));
}

const { values } = parseArgs({
  options: { rollouts: { type: 'string', default: '20' }, requests: { type: 'string', default: '1000000' } },
});
const rollouts = countOf('rollouts', values.rollouts, 1e9);
const requests = countOf('requests', values.requests, 1e9);
const environment = await RolloutEnvironment.prepare('rollouts');
const { screen, client, kubectl, namespace, images } = environment;
await during(screen, 'gateway', (running) => installGateway(kubectl, running));
const load = await during(screen, 'apps and their client', async () => {
  await Promise.all(APPS.map((app) => rollOut(environment, app, 0)));
  const urls = APPS.flatMap((app) => [`http://${app}:8080`, `http://traefik.sluice-gateway?host=${hostOf(app)}`]);
  return startRequestFlow(client, kubectl, { namespace, image: images['node-app'], urls });
});
const last = async (): Promise<RequestLine | undefined> => (await load.lines()).at(-1);
const summaryOf = ({ requests: sent = 0, failed = 0, severed = 0 }: Partial<RequestLine> = {}): string => {
  return `${sent} requests, ${failed} failed, ${severed} connections severed`;
};
await during(screen, 'rollouts', async (running) => {
  for (let number = 1; number <= rollouts; number++) {
    await Promise.all(APPS.map((app) => rollOut(environment, app, number)));
    running.update(`${number} of ${rollouts}, ${scenarioOf(number).name}: ${summaryOf(await last())}`);
  }
});
const seen = await during(screen, 'remaining requests', async (running) => {
  await eventually('enough requests', { limitMs: 3_600_000, everyMs: 1_000 }, async () => {
    const line = await last();
    running.update(summaryOf(line));
    return (line?.requests ?? 0) >= requests;
  });
  return finishRequestFlow(load);
});
await environment.end();
const { failed, severed, why, seconds } = seen;
const ratePerSecond = Math.round(seen.requests / seconds);
console.log(JSON.stringify({ rollouts, requests: seen.requests, failed, severed, ratePerSecond, why }));
process.exitCode = failed + severed === 0 ? 0 : 1;
