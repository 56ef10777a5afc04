import { get } from 'node:http';
import { connect } from 'node:http2';
import { SequenceCounter } from '@sluice/api';
import { pause, systemClock } from '@sluice/runtime';
import { beforeAll, describe, test } from 'vitest';
import { createScreen, during } from '../cli/screen/screen.ts';
import { gateway, installGateway, throughGateway } from '../hack/local/gateway/install.ts';
import { ask } from '../hack/local/gateway/request.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { type Cluster, conditionOf, waitFor } from './fixtures/cluster.ts';
import { complete, patient, readyOf, reasonIs, scene, spec, useShop } from './fixtures/shop.ts';

// Tests `spec.expose` with clients outside the cluster that connect through a real Gateway.

let cluster: Cluster;
const patience = { timeout: 120_000 };

beforeAll(async () => {
  cluster = await useShop();
  await during(createScreen(systemClock, process.stderr), 'gateway', (step) => installGateway(cluster.kubectl, step));
});

/** Requests `host` and returns the version of the app that responded, or the status code and body of an error. */
async function versionAt(host: string, headers?: Readonly<Record<string, string>>): Promise<string> {
  const { status, body } = await ask(host, headers);
  return status === 200 ? body : `${status} ${body}`;
}

/** Returns a function that requests the app's version and, like a browser, sends back the last cookie it received. */
function openBrowser(host: string): () => Promise<string> {
  let cookie: string | undefined;
  return async () => {
    const { body, cookies } = await ask(host, cookie === undefined ? {} : { cookie });
    cookie = cookies.at(-1)?.split(';', 1)[0] ?? cookie;
    return body;
  };
}

/** Sends `count` requests and returns how often each response occurred. */
async function tally(count: number, host: string, headers?: Readonly<Record<string, string>>) {
  const seen: Record<string, number> = {};
  for (let asked = 0; asked < count; asked++) {
    const answer = await versionAt(host, headers);
    seen[answer] = (seen[answer] ?? 0) + 1;
  }
  return seen;
}

/** Sends requests, with a pause of `pauseMs` after each, and holds streams open until it is stopped. */
function clients(host: string, pauseMs = 0) {
  const seen: Record<string, number> = {};
  let isOver = false;
  let broken = 0;
  const asking = (async () => {
    while (!isOver) {
      const answer = await versionAt(host);
      seen[answer] = (seen[answer] ?? 0) + 1;
      if (pauseMs > 0) await pause(systemClock, pauseMs);
    }
  })();
  const streams = Array.from({ length: 5 }, () =>
    get({ port: gateway.port, path: '/hold', agent: false, headers: { host } }, (response) => {
      response.resume().once('close', () => {
        broken += isOver ? 0 : 1;
      });
      response.once('error', () => undefined);
    }).once('error', () => undefined),
  );
  const stop = async () => {
    isOver = true;
    for (const stream of streams) stream.destroy();
    await asking;
    return { seen, broken };
  };
  return { seen, stop };
}

const exposed = (host: string) => ({ expose: throughGateway(host) });
const canary = (weight: number) => ({
  type: 'Canary',
  canary: { steps: [{ weight, autoPromote: false }], match: [{ header: 'X-Preview', value: 'yes' }] },
});

// Each test uses the `expect` of its context, because the global one is bound to the test that started last.
describe.concurrent('through a Gateway', () => {
  test('a canary gets its share of the requests and those with its header; promoted and aborted, nothing is lost', {
    tags: LONG_TAG,
  }, async ({ expect }) => {
    await scene(async ({ namespace, apply, reaches, order }) => {
      const host = `${namespace}.example.com`;
      const version = (name: string) => apply(spec(name, {}, { ...exposed(host), ...patient, strategy: canary(10) }));
      await version('1');
      await reaches('version 1', (app) => complete('1')(app) && conditionOf(app, 'Ready')?.status === 'True');
      await expect.poll(() => versionAt(host), patience).toBe('1');
      const others = clients(host);
      await version('2');
      const waiting = await reaches('the step', reasonIs('Progressing', 'StepInProgress'));
      expect(waiting.status?.revisions?.map(({ version: of, weight }) => [of, weight])).toEqual([
        ['2', 10],
        ['1', 90],
      ]);
      // The Gateway reports a route as accepted shortly before the route takes effect.
      await expect.poll(() => others.seen['2'], patience).toBeDefined();
      // Count the background client's requests too when measuring the traffic split. If the Gateway sends every tenth
      // request to the canary, one of two alternating clients may get all of the canary's responses.
      const earlier = { ...others.seen };
      const own = await tally(400, host);
      const count = (of: string): number => (own[of] ?? 0) + (others.seen[of] ?? 0) - (earlier[of] ?? 0);
      expect(Math.abs(count('2') / (count('1') + count('2')) - 0.1)).toBeLessThan(0.05);
      expect(await tally(20, host, { 'x-preview': 'yes' })).toEqual({ 2: 20 });
      await order('promote');
      await reaches('the new pods', (app) => readyOf(app, '2') === 3 && readyOf(app, '1') === 0);
      expect(await tally(20, host)).toEqual({ 2: 20 });
      const { seen, broken } = await others.stop();
      expect(Object.keys(seen).sort()).toEqual(['1', '2']);
      expect(broken).toBe(0);
      await reaches('version 2', complete('2'));
      const again = clients(host);
      await version('3');
      await reaches('the step', reasonIs('Progressing', 'StepInProgress'));
      await expect.poll(() => again.seen['3'], patience).toBeDefined();
      await order('abort');
      await reaches(
        'the way back',
        (app) => app.status?.lastRollout?.aborted !== undefined && app.status.lastRollout.completionTime !== undefined,
      );
      expect(Object.keys((await again.stop()).seen).sort()).toEqual(['2', '3']);
    });
  });

  // Each position has its own app, so that the slow starts overlap.
  test.for<[string, number]>([
    ['at its first step', 0],
    ['at its second step', 1],
    ['at its step of 100%', 2],
    ['after its last step, while an old pod drains a stream', 3],
  ])(
    'aborting a canary whose pods need 15 s to start fails no request: %s',
    { tags: LONG_TAG },
    async ([, promotions], { expect }) => {
      await scene(async ({ namespace, apply, reaches, order }) => {
        const host = `${namespace}.example.com`;
        const steps = [10, 50, 100].map((weight) => ({ weight, pauseSeconds: 0, autoPromote: false }));
        const more = { ...exposed(host), ...patient, replicas: 1, strategy: { type: 'Canary', canary: { steps } } };
        await apply(spec('1', { START_AFTER: '15' }, more));
        await reaches('version 1', complete('1'));
        await expect.poll(() => versionAt(host), patience).toBe('1');
        const { seen, stop } = clients(host, 50);
        await apply(spec('2', { START_AFTER: '15' }, more));
        for (let done = 0; done <= promotions; done++) {
          if (done > 0) await order('promote');
          const state = done < steps.length ? 'is waiting for manual promotion' : 'pod is draining';
          await reaches(`${done} steps done`, (app) => {
            const { message = '' } = conditionOf(app, 'Progressing') ?? {};
            return app.status?.lastRollout?.stepsDone === done && message.includes(state);
          });
        }
        await expect.poll(() => seen['2'], patience).toBeDefined();
        await order('abort');
        await reaches('the stable revision alone', (app) => readyOf(app, '1') === 1 && readyOf(app, '2') === 0);
        await expect.poll(() => tally(20, host), patience).toEqual({ 1: 20 });
        const { broken } = await stop();
        expect({ responses: Object.keys(seen).sort(), broken }).toEqual({ responses: ['1', '2'], broken: 0 });
      });
    },
  );

  test('with sticky sessions clients stay with their version, and each step moves its share of them', {
    tags: LONG_TAG,
  }, async ({ expect }) => {
    await scene(async ({ namespace, apply, reaches, order }) => {
      const host = `${namespace}.example.com`;
      const steps = [20, 60].map((weight) => ({ weight, autoPromote: false }));
      const strategy = { type: 'Canary', canary: { stickySessions: true, steps } };
      const version = (name: string) =>
        apply(spec(name, {}, { ...exposed(host), replicas: 1, progressDeadlineSeconds: 300, strategy }));
      await version('1');
      await reaches('version 1', complete('1'));
      await expect.poll(() => versionAt(host), patience).toBe('1');
      await version('2');
      const browsers = Array.from({ length: 100 }, () => openBrowser(host));
      const versions = async (): Promise<string[]> => {
        const seen: string[] = [];
        for (const browser of browsers) seen.push(await browser());
        return seen;
      };
      const atNew = (seen: readonly string[]): number => seen.filter((one) => one === '2').length;
      await reaches('the first step', reasonIs('Progressing', 'StepInProgress'));
      // The Gateway reports a route as accepted shortly before the route takes effect.
      await expect.poll(async () => (await ask(host)).cookies.length, patience).toBe(1);
      const first = await versions();
      expect(Math.abs(atNew(first) - 20)).toBeLessThan(8);
      expect(await versions()).toEqual(first);
      await order('promote');
      await reaches('the second step', ({ status }) => status?.lastRollout?.stepsDone === 1);
      await expect.poll(async () => atNew(await versions()), patience).toBeGreaterThan(atNew(first));
      const second = await versions();
      expect(Math.abs(atNew(second) - 60)).toBeLessThan(8);
      expect(first.filter((one, index) => one === '2' && second[index] !== '2')).toEqual([]);
      expect(await versions()).toEqual(second);
    });
  });

  test('a host belongs to the first namespace that claims it, and an Ingress routes to an app', {
    tags: LONG_TAG,
  }, async ({ expect }) => {
    await scene(async (first) => {
      const host = `${first.namespace}.example.com`;
      await first.apply(spec('first', {}, exposed(host)));
      await first.reaches('the host', (app) => conditionOf(app, 'Ready')?.status === 'True');
      await expect.poll(() => versionAt(host), patience).toBe('first');
      await scene(async (second) => {
        await second.apply(spec('second', {}, exposed(host)));
        await second.reaches('no host', reasonIs('Exposed', 'HostTaken'));
        expect(await tally(20, host)).toEqual({ first: 20 });
        const own = `${second.namespace}.example.com`;
        await second.apply(spec('second', {}, { expose: { host: own, ingressClassName: gateway.ingressClass } }));
        await second.reaches('its own host', reasonIs('Exposed', 'IngressMade'));
        await expect.poll(() => versionAt(own), patience).toBe('second');
      });
    });
  });

  test('HTTP/2 streams stay open during a canary rollout', { tags: LONG_TAG }, async ({ expect }) => {
    await scene(async ({ namespace, apply, reaches, order }) => {
      const host = `${namespace}.example.com`;
      const ports = [
        { name: 'grpc', containerPort: 9090, appProtocol: 'kubernetes.io/h2c', drainMode: 'Connection' },
        { name: 'http', containerPort: 8080 },
      ];
      const more = { ...exposed(host), ports, strategy: canary(50), replicas: 2, progressDeadlineSeconds: 300 };
      const version = (name: string) => apply(spec(name, { H2C_PORT: '9090' }, more));
      await version('1');
      await reaches('version 1', complete('1'));
      // The app's port accepts only HTTP/2.
      await expect.poll(() => versionAt(host), patience).toBe('1');
      const session = connect(`http://127.0.0.1:${gateway.port}`);
      let ended = 0;
      const heard = new Set<number>();
      for (let number = 0; number < 5; number++) {
        const stream = session.request({ ':authority': host, ':path': '/hold' });
        stream.on('data', () => heard.add(number)).once('close', () => ended++);
      }
      await waitFor('the streams', async () => heard.size === 5);
      await version('2');
      await reaches('the step', reasonIs('Progressing', 'StepInProgress'));
      await order('promote');
      await reaches('the new pods', (app) => readyOf(app, '2') === 2 && readyOf(app, '1') === 0);
      heard.clear();
      await waitFor('more of the streams', async () => heard.size === 5);
      expect([await versionAt(host), ended]).toEqual(['2', 0]);
      session.destroy();
    });
  });

  test('a counter and an app of one namespace share a host by path', { tags: LONG_TAG }, async ({ expect }) => {
    await scene(async ({ namespace, apply }) => {
      const host = `${namespace}.example.com`;
      const { expose } = exposed(host);
      const byGateway = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': gateway.namespace } } };
      const metadata = { namespace, name: 'numbers' };
      const counter = {
        apiVersion: 'sluice.dev/v1alpha1',
        kind: 'SequenceCounter',
        metadata,
        spec: {
          replicas: 1,
          auth: { allowAnonymous: true, allowAnonymousExposure: true },
          networkPolicy: { clients: [byGateway] },
          expose: { ...expose, path: '/v1' },
        },
      };
      await cluster.client.apply(SequenceCounter, counter, { fieldManager: 'test' });
      await apply(spec('app', {}, { expose }));
      await waitFor('the counter', async () => {
        return conditionOf(await cluster.client.get(SequenceCounter, metadata), 'Ready')?.status === 'True';
      });
      // Poll, because requests for this path reach the app until the SequenceCounter's route exists.
      const peek = async () => (await ask(host, {}, '/v1/peek')).body;
      await expect.poll(peek, patience).toMatch(/^{"counter":"default",/);
      await expect.poll(() => versionAt(host), patience).toBe('app');
    });
  });
});
