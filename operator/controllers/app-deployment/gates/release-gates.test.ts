import { RESTARTED_ANNOTATION } from '@sluice/contract';
import { describe, expect, test } from 'vitest';
import { gate, gatedCluster, migrateAndSmoke } from '../testing/gated.ts';
import { condition, settle } from '../testing/settled.ts';
import type { SimulatedCluster } from '../testing/simulated-cluster.ts';
import {
  blueGreen,
  canary,
  manual,
  release,
  request,
  rolling,
  rollOut,
  type Strategy,
  serving,
  step,
  wait,
} from '../testing/strategies.ts';

const started = ({ gates }: SimulatedCluster): string[] =>
  gates.started.map(({ gate, version }) => `${gate} ${version}`);
const progressing = (cluster: SimulatedCluster) => condition(cluster, 'Progressing');
const versionsOfPods = (cluster: SimulatedCluster) =>
  cluster.live().map(({ metadata }) => metadata.labels?.['app.kubernetes.io/version']);
const expose = { host: 'shop.example', path: '/', gatewayName: 'public' };
const strategies: [string, { strategy: Strategy; expose?: typeof expose }][] = [
  ['Rolling', { strategy: { type: 'Rolling', rolling } }],
  ['Canary', { strategy: canary(step(50)) }],
  ['Canary through a Gateway', { strategy: canary(step(50)), expose }],
  ['BlueGreen', { strategy: blueGreen(true) }],
];

function finish(cluster: SimulatedCluster): void {
  for (let round = 0; round < 4; round++) wait(cluster, 6);
}

describe.each(strategies)('with the strategy %s', (_, spec) => {
  const deployed = () => {
    const cluster = gatedCluster({ ...spec, gates: migrateAndSmoke });
    finish(cluster);
    return cluster;
  };

  test('each release runs its migration and then its smoke test', () => {
    const cluster = deployed();
    rollOut(cluster, 'v2');
    finish(cluster);
    expect(started(cluster)).toEqual(['migrate v1', 'smoke v1', 'migrate v2', 'smoke v2']);
    expect([serving(cluster), progressing(cluster)?.reason]).toEqual([{ v2: 3 }, 'RolloutComplete']);
    expect(cluster.app.status?.lastRollout?.gates?.map(({ phase }) => phase)).toEqual(['Passed', 'Passed']);
  });

  test('a version whose migration fails gets no pod, and the status has the end of the log', () => {
    const cluster = deployed();
    release(cluster, 'no-migrate');
    settle(cluster, () => expect(versionsOfPods(cluster)).toEqual(['v1', 'v1', 'v1']));
    expect(progressing(cluster)?.message).toContain(
      '(GateFailed): Gate migrate failed. It exited with code 3. Last log line: "migrate is broken".',
    );
    expect(cluster.app.status?.lastRollout?.gates).toMatchObject([
      { name: 'migrate', phase: 'Failed', log: 'starting\nmigrate is broken' },
    ]);
  });

  test('a version whose smoke test fails gets no traffic', () => {
    const cluster = deployed();
    release(cluster, 'no-smoke');
    settle(cluster, () => expect(serving(cluster)).toEqual({ v1: 3 }));
    finish(cluster);
    expect(cluster.app.status?.lastRollout).toMatchObject({
      aborted: { reason: 'GateFailed' },
      gates: [{ phase: 'Passed' }, { phase: 'Failed' }],
    });
    expect(versionsOfPods(cluster)).toEqual(['v1', 'v1', 'v1']);
  });

  test.each(['no-migrate', 'no-smoke'])(
    'a first release of %s serves nothing, even when it is scaled or paused',
    (version) => {
      const cluster = gatedCluster({ ...spec, version, gates: migrateAndSmoke });
      for (const edit of [{ replicas: 5 }, { paused: true }, { paused: false }]) {
        cluster.edit(edit);
        settle(cluster, () => expect([serving(cluster), cluster.live()]).toEqual([{}, []]));
      }
      expect(progressing(cluster)?.reason).toBe('RolloutAborted');
      rollOut(cluster, 'v2');
      finish(cluster);
      expect(serving(cluster)).toEqual({ v2: 5 });
    },
  );
});

describe('a migration', () => {
  const deployed = () => gatedCluster({ gates: [gate('migrate', 'Pods')] });

  test.each([0, 1, 2, 3, 4, 5])(
    'runs once if the operator crashes after %i writes of every other reconcile',
    (writes) => {
      const cluster = deployed();
      release(cluster, 'v2');
      settle(cluster, () => cluster.reconcile(writes));
      expect([started(cluster), serving(cluster)]).toEqual([['migrate v1', 'migrate v2'], { v2: 3 }]);
    },
  );

  test('does not run for a rollback, a scale-up or a restart, even if its Job and the status are gone', () => {
    const cluster = deployed();
    rollOut(cluster, 'v2');
    cluster.gates.jobs.clear();
    cluster.app = { ...cluster.app, status: {} };
    rollOut(cluster, 'v1');
    const template = { metadata: { annotations: { [RESTARTED_ANNOTATION]: 'now' } } };
    for (const edit of [{ replicas: 0 }, { replicas: 4 }, { template }]) {
      cluster.edit(edit);
      settle(cluster);
    }
    expect([started(cluster), serving(cluster)]).toEqual([['migrate v1', 'migrate v2'], { v1: 4 }]);
  });

  test('does not run for a revision that had pods before the gate was added, or whose ReplicaSet has expired', () => {
    const cluster = gatedCluster({ revisionHistoryLimit: 0 });
    cluster.edit({ gates: [gate('migrate', 'Pods')] });
    settle(cluster);
    for (const version of ['v2', 'v1']) rollOut(cluster, version);
    expect([started(cluster), serving(cluster)]).toEqual([['migrate v2'], { v1: 3 }]);
  });

  test('runs at the release of an app without replicas, and not again when it is scaled up', () => {
    const cluster = deployed();
    cluster.edit({ replicas: 0 });
    rollOut(cluster, 'v2');
    expect(started(cluster)).toEqual(['migrate v1', 'migrate v2']);
    cluster.edit({ replicas: 2 });
    settle(cluster);
    expect([started(cluster).length, serving(cluster)]).toEqual([2, { v2: 2 }]);
  });

  test('is not skipped by a promotion, and the stable revision takes a scale-up meanwhile', () => {
    const cluster = deployed();
    rollOut(cluster, 'slow-migrate');
    request(cluster, 'promote-all');
    cluster.edit({ replicas: 5 });
    wait(cluster, 3600);
    expect([serving(cluster), progressing(cluster)?.reason]).toEqual([{ v1: 5 }, 'GateRunning']);
  });

  test('is neither interrupted nor overtaken by that of a newer version', () => {
    const cluster = deployed();
    for (const version of ['slow-migrate', 'v3']) rollOut(cluster, version);
    expect(started(cluster)).toEqual(['migrate v1', 'migrate slow-migrate']);
    expect(progressing(cluster)?.message).toContain(
      `Job ${cluster.gates.running()[0]?.metadata.name} must finish first.`,
    );
    cluster.gates.resultOf = () => 'pass';
    settle(cluster);
    expect([started(cluster).at(-1), serving(cluster)]).toEqual(['migrate v3', { v3: 3 }]);
  });

  test('fails if its Job is deleted, because its result is unknown', () => {
    const cluster = deployed();
    rollOut(cluster, 'slow-migrate');
    cluster.gates.jobs.clear();
    settle(cluster);
    expect([started(cluster).length, progressing(cluster)?.message]).toEqual([
      2,
      expect.stringContaining('Its Job was deleted'),
    ]);
  });

  test('leaves no more Jobs than there are revisions', () => {
    const cluster = gatedCluster({ gates: migrateAndSmoke, revisionHistoryLimit: 1, replicas: 1 });
    for (const version of ['v2', 'no-migrate', 'v3', 'no-smoke', 'v4', 'v5']) rollOut(cluster, version);
    expect([cluster.replicaSets.size, cluster.gates.jobs.size]).toEqual([2, 4]);
  });
});

test('a retry repeats the gate that failed and the smoke test, but no migration that passed', () => {
  const cluster = gatedCluster({ gates: [gate('schema', 'Pods'), ...migrateAndSmoke] });
  cluster.gates.started.length = 0;
  const failing = ['migrate', 'smoke'];
  cluster.gates.resultOf = (name) => (name === failing[0] ? 'fail' : 'pass');
  rollOut(cluster, 'v2');
  while (failing.shift()) request(cluster, `retry ${failing.length}`);
  expect(started(cluster)).toEqual(['schema v2', 'migrate v2', 'migrate v2', 'smoke v2', 'smoke v2']);
  expect(serving(cluster)).toEqual({ v2: 3 });
});

describe('a gate of a canary step', () => {
  const spec = {
    replicas: 4,
    gates: [gate('load', 'NextStep')],
    strategy: canary({ ...manual(25), gates: ['load'] }, step(50), step(75, { gates: ['load'] })),
  };

  test('runs in each step that names it', () => {
    const cluster = gatedCluster(spec);
    rollOut(cluster, 'v2');
    expect([started(cluster), serving(cluster)]).toEqual([['load v2'], { v1: 3, v2: 1 }]);
    request(cluster, 'promote');
    expect([started(cluster), serving(cluster)]).toEqual([['load v2', 'load v2'], { v2: 4 }]);
  });

  test('is skipped only by a promotion past all steps', () => {
    const cluster = gatedCluster(spec);
    rollOut(cluster, 'slow-load');
    request(cluster, 'promote');
    expect([serving(cluster), progressing(cluster)?.reason]).toEqual([{ v1: 3, 'slow-load': 1 }, 'GateRunning']);
    request(cluster, 'promote-all');
    expect([serving(cluster), cluster.app.status?.lastRollout?.gates]).toEqual([{ 'slow-load': 4 }, undefined]);
  });

  test('rolls back when it fails, even without automatic rollback', () => {
    const cluster = gatedCluster({ ...spec, rollback: { automatic: false, onFailedAnalysis: 'Pause' } });
    rollOut(cluster, 'no-load');
    expect(serving(cluster)).toEqual({ v1: 4 });
  });
});

test.each([
  [{ gates: [gate('load', 'NextStep')] }, 'no canary step names it'],
  [{ gates: migrateAndSmoke, strategy: canary(step(50, { gates: ['smoke'] })) }, 'no such gate with before: NextStep'],
  [{ gates: migrateAndSmoke, ports: [] }, 'a worker starts working'],
])('a gate that cannot do its job is rejected (%#)', (spec, words) => {
  expect(condition(gatedCluster(spec), 'Accepted')).toMatchObject({
    reason: 'InvalidStrategy',
    message: expect.stringContaining(words),
  });
});

describe("a gate's pod", () => {
  const app = {
    name: 'app',
    command: ['shop'],
    args: ['serve'],
    env: [{ name: 'DATABASE', value: 'app' }],
    livenessProbe: { tcpSocket: { port: 8080 } },
  };
  const template = {
    metadata: { labels: { app: 'shop', 'app.kubernetes.io/name': 'app-deployment' } },
    spec: { serviceAccountName: 'shop', containers: [app, { name: 'proxy', image: 'proxy' }] },
  };
  const podOf = (run: object) => {
    const cluster = gatedCluster({ template, gates: [{ name: 'check', before: 'Pods', timeoutSeconds: 60, ...run }] });
    const [job] = cluster.gates.jobs.values();
    return { job: job?.spec?.template, own: cluster.live()[0], revision: cluster.app.status?.currentRevision };
  };

  test("has the permissions of the app's pods and receives the revision's address, but is not selected as an app pod", () => {
    const { job, own, revision } = podOf({ job: { args: ['migrate'], env: [{ name: 'DATABASE', value: 'owner' }] } });
    const { serviceAccountName, automountServiceAccountToken, securityContext } = own?.spec ?? {};
    expect(job?.spec).toMatchObject({
      serviceAccountName,
      automountServiceAccountToken,
      securityContext,
    });
    expect(job?.metadata?.labels).not.toHaveProperty(['sluice.dev/revision']);
    expect(job?.spec?.readinessGates).toHaveLength(1);
    expect(job?.spec?.containers).toEqual([
      {
        name: 'app',
        image: 'shop:v1',
        command: ['shop'],
        args: ['migrate'],
        env: Object.entries({
          SLUICE_REVISION: revision,
          SLUICE_VERSION: 'v1',
          SLUICE_REVISION_HOST: `shop-${revision}.demo.svc`,
          SLUICE_REVISION_URL: `http://shop-${revision}.demo.svc:8080`,
          DATABASE: 'owner',
        }).map(([name, value]) => ({ name, value })),
        securityContext: own?.spec?.containers[0]?.securityContext,
        terminationMessagePolicy: 'FallbackToLogsOnError',
      },
    ]);
  });

  test('is not run again by Reloader, which acts on the annotations of a pod template unless the Job has its own', () => {
    const [job] = gatedCluster({ gates: migrateAndSmoke }).gates.jobs.values();
    expect(job?.metadata.annotations).toHaveProperty(['reloader.stakater.com/auto'], 'false');
  });

  test("does not run the app's command in another image", () => {
    const [container] = podOf({ job: { image: 'tests:1' } }).job?.spec?.containers ?? [];
    expect([container?.image, container?.command, container?.args]).toEqual(['tests:1', undefined, undefined]);
  });

  test('calls a webhook itself, so the operator connects to no address of the user', () => {
    const { job, revision } = podOf({
      webhook: { url: 'http://tests/run', headers: [{ name: 'Authorization', value: '$(TOKEN)' }] },
    });
    const { command, args = [] } = job?.spec?.containers[0] ?? {};
    expect([command, args]).toEqual([
      ['/sluice-drain/drain', 'webhook'],
      ['--header', 'Authorization: $(TOKEN)', '--body', expect.any(String), 'http://tests/run'],
    ]);
    expect(JSON.parse(args[3] ?? '')).toMatchObject({
      gate: 'check',
      name: 'shop',
      revision,
      url: `http://shop-${revision}.demo.svc:8080`,
    });
  });
});
