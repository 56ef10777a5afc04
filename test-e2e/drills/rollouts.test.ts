import { AppDeployment } from '@sluice/api';
import { ROLLOUT_ACTION_ANNOTATION, rolloutActions } from '@sluice/contract';
import { expect } from 'vitest';
import { during } from '../../cli/screen/screen.ts';
import { installGateway, throughGateway } from '../../hack/local/gateway/install.ts';
import { waitFor } from '../fixtures/cluster.ts';
import { type Drill, drill } from '../fixtures/drill.ts';
import { finishRequestFlow, type RequestLine, startRequestFlow } from '../fixtures/request-flow.ts';
import { progressIs, type SampleApp, sampleApps } from '../fixtures/sample-apps.ts';
import { countVariable } from '../fixtures/variables.ts';

const rollouts = countVariable('ROLLOUTS', 20, 1e9);
const minimumRequests = countVariable('REQUESTS', 1_000_000, 1e9);

const canary = (weights: number[], autoPromote: boolean): object => ({
  type: 'Canary',
  canary: { steps: weights.map((weight) => ({ weight, pauseSeconds: 2, autoPromote })) },
});
/** The scenarios that the rollouts cycle through. */
const scenarios = [
  { name: 'rolling', strategy: { type: 'Rolling' } },
  { name: 'canary', strategy: canary([34, 67], true) },
  { name: 'blue-green', strategy: { type: 'BlueGreen' } },
  { name: 'canary, aborted', strategy: canary([34], false), isAborted: true },
];
const scenarioOf = (number: number) => scenarios[number % scenarios.length] as (typeof scenarios)[number];

async function rollOut({ client, namespace }: Drill, app: SampleApp, number: number): Promise<void> {
  const { strategy, isAborted } = scenarioOf(number);
  const version = `r${number}`;
  const isAt = (reason: string) => (seen: AppDeployment) =>
    progressIs(reason)(seen) && seen.status?.lastRollout?.to === version;
  await app.apply({ version, strategy, expose: throughGateway(app.host), drain: { deadlineSeconds: 120 } });
  if (isAborted) {
    await app.reaches(`the canary step of ${version}`, isAt('StepInProgress'));
    const metadata = { annotations: { [ROLLOUT_ACTION_ANNOTATION]: `${rolloutActions.abort} ${version}` } };
    await client.mergePatch(AppDeployment, { namespace, name: app.name }, { metadata });
  }
  const hasEnded = isAt(isAborted ? 'RolloutAborted' : 'RolloutComplete');
  await app.reaches(
    `the end of the rollout of ${version}`,
    (seen) => hasEnded(seen) && seen.status?.lastRollout?.completionTime !== undefined,
  );
}

const summaryOf = ({ requests = 0, failed = 0, severed = 0 }: Partial<RequestLine> = {}): string =>
  `${requests} requests, ${failed} failed, ${severed} connections severed`;

drill('no request fails while two apps roll out with every strategy', ['app-deployment'], async (context) => {
  const { screen, client, kubectl, namespace, images } = context;
  const apps = sampleApps(context);
  await during(screen, 'gateway', (step) => installGateway(kubectl, step));
  // The client sends requests as fast as the apps respond, on half of its connections through the Gateway.
  const load = await during(screen, 'apps and their client', async () => {
    await Promise.all(apps.map((app) => rollOut(context, app, 0)));
    const urls = apps.flatMap(({ name, host }) => [
      `http://${name}:8080`,
      `http://traefik.sluice-gateway?host=${host}`,
    ]);
    return startRequestFlow(client, kubectl, { namespace, image: images['node-app'], urls });
  });

  const done = await context.rounds('rollouts', rollouts, async (index, step) => {
    await Promise.all(apps.map((app) => rollOut(context, app, index + 1)));
    step.update(`${scenarioOf(index + 1).name}: ${summaryOf((await load.lines()).at(-1))}`);
  });

  const { requests, failed, severed, why, seconds } = await during(screen, 'remaining requests', async (step) => {
    const hasEnough = async (): Promise<boolean> => {
      const line = (await load.lines()).at(-1);
      step.update(summaryOf(line));
      return (line?.requests ?? 0) >= minimumRequests;
    };
    if (done.length === rollouts) await waitFor('enough requests', hasEnough, 3_600_000, 1_000);
    return finishRequestFlow(load);
  });
  context.report({
    rollouts: done.length,
    requests,
    failed,
    severed,
    ratePerSecond: Math.round(requests / seconds),
    why,
  });
  expect({ failed, severed }).toEqual({ failed: 0, severed: 0 });
});
