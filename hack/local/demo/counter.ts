import { SequenceCounter } from '@sluice/api';
import { eventually } from '@sluice/runtime';
import { runCounterLoad } from '../../../workloads/sequence-counter/testing/load/run-counter-load.ts';
import { AUDIENCE, DEMO_NAMESPACE, urls } from './endpoints.ts';
import { exactly, type Figure, informational } from './figures.ts';
import { killCommand } from './kill.ts';
import { OUTAGE_PATIENCE, requestWithRetries } from './request.ts';
import { type Demo, perform, reached, show } from './story.ts';

const LOAD = { baseUrl: urls.counter, numbers: Number.POSITIVE_INFINITY, clients: 2, pauseMs: 5 } as const;

/** Kills the pod that holds the counter's lease, while two authenticated clients take numbers and record them. */
export async function killHolder(demo: Demo): Promise<Figure[]> {
  const holder = async (): Promise<string | undefined> =>
    (await demo.client.get(SequenceCounter, { namespace: DEMO_NAMESPACE, name: 'invoices' }))?.status?.holder?.split(
      '/',
    )[0];
  const figures = [exactly('HTTP status of a request without a token', await statusWithoutToken(), 401)];
  await perform(demo, 'Kill the lease holder', async (step) => {
    const kill = await killCommand(demo, await eventually('the counter to have a holder', OUTAGE_PATIENCE, holder));
    const stop = new AbortController();
    let issued = 0;
    const onProgress = ({ answers }: { answers: number }): void => {
      issued = answers;
    };
    const issuedMoreThan = (count: number): Promise<string> =>
      reached(step, async () => ({ state: `${issued} numbers`, isReached: issued > count }));
    const fault = async (): Promise<void> => {
      await issuedMoreThan(200);
      await show(demo, kill);
      await eventually('the killed pod to restart', OUTAGE_PATIENCE, kill.hasRestarted);
      await issuedMoreThan(issued + 200);
    };
    const [{ answers, duplicates, inverted, longestSilenceMs }] = await Promise.all([
      runCounterLoad({ ...LOAD, token: demoToken, signal: stop.signal, onProgress }),
      fault().finally(() => stop.abort()),
    ]);
    figures.push(
      exactly(`repeated numbers among ${answers}`, duplicates, 0),
      exactly('numbers out of order', inverted ? 1 : 0, 0),
      informational('longest pause: kill the lease holder', `${longestSilenceMs} ms`),
    );
    return `holder ${await holder()}; longest pause of numbers ${longestSilenceMs} ms`;
  });
  return figures;
}

async function demoToken(): Promise<string> {
  const { status, body } = await requestWithRetries(`${urls.issuer}/token`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ subject: 'demo', audience: AUDIENCE, ttlSeconds: 3600 }),
  });
  const { access_token: token } = JSON.parse(body) as { access_token?: string };
  if (token === undefined) throw new Error(`cannot get a token from the demo issuer: HTTP ${status}`);
  return token;
}

async function statusWithoutToken(): Promise<number> {
  return (await requestWithRetries(`${urls.counter}/v1/next`, { method: 'POST' })).status;
}
