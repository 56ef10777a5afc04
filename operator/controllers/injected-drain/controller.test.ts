import { AGENT_LABEL, type DrainReport, inject, SKIPPED_ANNOTATION, type Template } from '@sluice/drain';
import { controllerReference, Event, Pod, ReplicaSet } from '@sluice/runtime';
import { ApiServerModel, createModelCluster, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { Registry } from 'prom-client';
import { expect, onTestFinished, test } from 'vitest';
import { finishedReport } from '../testing/cluster/pod-lifecycle.ts';
import { startInMemory } from '../testing/start-in-memory.ts';
import { injectedDrainController } from './controller.ts';
import { DrainLog } from './drain-log.ts';
import { registerInjectedDrainMetrics } from './metrics.ts';

const namespace = 'shop';
const key = { namespace, name: 'web-abc-1' };
const holding: DrainReport = { phase: 'holding', drained: 0, closedByApp: 0, open: 7, idle: 0, oldestSeconds: 1 };
const injection = inject<Template>(
  { spec: { nodeName: 'one', containers: [{ name: 'nginx', ports: [{ containerPort: 80 }] }] } },
  'drain:1',
);
const template = injection.kind === 'injected' ? injection.template : undefined;

async function start() {
  const [clock, random] = [new VirtualClock(), seededRandom(1)];
  const model = new ApiServerModel({ clock, random, namespaces: [namespace] });
  const { client } = createModelCluster(model, { userAgent: 'user' });
  const [drains, registry] = [new DrainLog(clock), new Registry()];
  registerInjectedDrainMetrics(registry, () => drains.summarize(model.objects(Pod)));
  const shortened: number[] = [];
  const controller = injectedDrainController({
    drains,
    clock,
    poll: async () => ({ ...holding, deadlineSeconds: shortened.at(-1) ?? 300 }),
    shorten: async (_, seconds) => void shortened.push(seconds),
  });
  onTestFinished(startInMemory(createModelCluster(model, { userAgent: 'operator' }), [controller], { clock, random }));
  const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { namespace, name: 'web' } };
  const owner = await client.raw('POST', `/apis/apps/v1/namespaces/${namespace}/deployments`, deployment);
  const replicaSet = await client.create(ReplicaSet, {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { namespace, name: 'web-abc', ownerReferences: [controllerReference(owner as Pod)] },
  });
  const setState = (state: object) =>
    client.mergePatch(
      Pod,
      key,
      { status: { containerStatuses: [{ name: 'nginx', state }] } },
      { subresource: 'status' },
    );
  const remove = (gracePeriodSeconds: number) =>
    client.delete(Pod, key, { preconditions: { uid: model.peek(Pod, key)?.metadata.uid ?? '' }, gracePeriodSeconds });
  return {
    clock,
    shortened,
    setState,
    remove,
    async create(labels: object = { [AGENT_LABEL]: 'injected' }, annotations = {}) {
      const metadata = {
        ...key,
        labels: { 'pod-template-hash': 'abc', ...labels },
        annotations,
        ownerReferences: [controllerReference(replicaSet)],
      };
      await client.create(Pod, { ...template, apiVersion: 'v1', kind: 'Pod', metadata });
      await setState({ running: {} });
      await clock.advance(3_000);
    },
    events: () =>
      model
        .objects(Event)
        .map(({ regarding, type, reason, note }) => `${regarding?.kind}/${regarding?.name} ${type} ${reason}: ${note}`),
    metrics: async () => (await registry.metrics()).split('\n').filter((line) => /^sluice.* [1-9]/.test(line)),
  };
}

const labels = 'namespace="shop",kind="Deployment",name="web"';

test('a drain appears in the metrics, and in an event of the Deployment although the pod is removed at once', async () => {
  const { clock, create, setState, remove, events, metrics } = await start();
  await create();
  await remove(330);
  await clock.advance(3_000);
  expect(await metrics()).toEqual([
    `sluice_injected_draining_pods{${labels}} 1`,
    `sluice_injected_draining_connections{${labels}} 7`,
  ]);
  await setState({ terminated: { exitCode: 0, message: JSON.stringify(finishedReport(7)) } });
  await remove(0);
  // A StatefulSet would reuse the name like this.
  await create();
  expect(events()).toEqual([
    'Deployment/web Normal DrainComplete: Pod web-abc-1 terminated. Its connections: 7 drained, 0 closed by the app, 0 severed, 0 unknown.',
  ]);
  expect(await metrics()).toEqual([`sluice_injected_connections_total{${labels},outcome="drained"} 7`]);
});

test('a pod that is deleted by force counts its last open connections as severed, and its series expire', async () => {
  const { clock, create, remove, events, metrics } = await start();
  await create();
  for (const seconds of [330, 0]) {
    await remove(seconds);
    await clock.advance(3_000);
  }
  expect(events()).toEqual([expect.stringMatching(/Warning DrainComplete: .* without a drain report.* 7 severed/)]);
  expect(await metrics()).toEqual([`sluice_injected_connections_total{${labels},outcome="severedByNode"} 7`]);
  await clock.advance(601_000);
  expect(await metrics()).toEqual([]);
});

test('a pod that admission has skipped causes a warning, and no drain', async () => {
  const { clock, create, remove, events } = await start();
  await create({ [AGENT_LABEL]: 'skipped' }, { [SKIPPED_ANNOTATION]: 'No port.' });
  await remove(0);
  await clock.advance(3_000);
  expect(events()).toEqual([
    'Deployment/web Warning DrainSkipped: A pod was created without the drain agent. No port.',
  ]);
});

test('a standby, which completes no drain, retains only recent ones over a month', async () => {
  const clock = new VirtualClock();
  const drains = new DrainLog(clock);
  for (let hour = 0; hour < 30 * 24; hour++) {
    const metadata = {
      ...key,
      uid: String(hour),
      labels: { [AGENT_LABEL]: 'injected' },
      deletionTimestamp: new Date(clock.now()).toISOString(),
    };
    drains.remember({ apiVersion: 'v1', kind: 'Pod', metadata });
    await clock.advance(3_600_000);
  }
  expect(drains.named(key)).toHaveLength(1);
});

test('the event names the ports that were not drained, and the clients that held the drain', async () => {
  const { clock, create, setState, remove, events } = await start();
  await create();
  await remove(330);
  const clients = [{ address: '10.0.0.7', port: 80, connections: 1 }];
  const report = { ...finishedReport(0), phase: 'expired', open: 1, notDrained: 20, notDrainedPorts: [8443], clients };
  await setState({ terminated: { exitCode: 0, message: JSON.stringify(report) } });
  await remove(0);
  await clock.advance(3_000);
  expect(events().join()).toContain(
    '1 severed, 0 unknown, and 20 to ports that are not drained (8443). The drain was held by 10.0.0.7 on port 80.',
  );
});

test.for([
  { granted: 330, expected: [] },
  { granted: 25, expected: [5] },
])('a deletion with a grace period of $granted s shortens the drain to $expected', async ({ granted, expected }) => {
  const { clock, create, remove, shortened } = await start();
  await create(undefined, template?.metadata?.annotations);
  await remove(granted);
  await clock.advance(6_000);
  expect(shortened).toEqual(expected);
});
