import { selectsLabels } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { appOfPod } from '../names.ts';
import { gate, gatedCluster, migrateAndSmoke } from '../testing/gated.ts';
import { condition, settle } from '../testing/settled.ts';
import { isInScaleSelector } from '../testing/simulated-autoscaler.ts';
import type { SimulatedCluster } from '../testing/simulated-cluster.ts';
import type { GateResult } from '../testing/simulated-jobs.ts';
import { request, rollOut, serving, wait } from '../testing/strategies.ts';

const template = { metadata: { labels: { app: 'shop' } } };
const progressing = (cluster: SimulatedCluster) => condition(cluster, 'Progressing')?.message;
const lastPod = ({ gates }: SimulatedCluster) => [...gates.pods.values()].at(-1);

function releaseWith(result: GateResult): SimulatedCluster {
  const cluster = gatedCluster({ template, gates: [gate('migrate', 'Pods')] });
  cluster.gates.resultOf = () => result;
  rollOut(cluster, 'v2');
  return cluster;
}

test("a policy that selects the application's pods by any label but the revision also selects a running gate", () => {
  const cluster = releaseWith('hang');
  const {
    'sluice.dev/revision': _,
    'app.kubernetes.io/version': _version,
    ...labels
  } = cluster.live()[0]?.metadata.labels ?? {};
  expect(labels).toHaveProperty(['sluice.dev/app-deployment']);
  expect(selectsLabels(labels, lastPod(cluster)?.metadata.labels)).toBe(true);
  expect([...cluster.gates.pods.values()].flatMap(appOfPod)).toEqual([]);
});

test.each(['pass', 'fail'] as const)(
  "the user's disruption budget does not select the pod of a finished gate (%s)",
  (result) => {
    expect(lastPod(releaseWith(result))?.metadata.labels).toEqual({
      'sluice.dev/gate-of': 'shop',
      'sluice.dev/gate': 'migrate',
    });
  },
);

test('the next version starts at once after the abort of a migration that never started', () => {
  const cluster = gatedCluster({ gates: migrateAndSmoke });
  rollOut(cluster, 'typo-migrate');
  expect(progressing(cluster)).toContain('ImagePullBackOff');
  request(cluster, 'abort');
  expect([cluster.gates.running(), cluster.app.status?.lastRollout?.gates]).toEqual([[], undefined]);
  rollOut(cluster, 'v3');
  expect(serving(cluster)).toEqual({ v3: 3 });
});

test('an abort stops a smoke test, but not a migration that is running', () => {
  const cluster = gatedCluster({ gates: migrateAndSmoke });
  const running = ['slow-smoke', 'slow-migrate'].map((version) => {
    rollOut(cluster, version);
    request(cluster, `abort ${version}`);
    return cluster.gates.running().length;
  });
  expect(running).toEqual([0, 1]);
});

test('a gate that has not started is replaced when it is corrected, and one that runs is not', () => {
  const created = (['noImage', 'hang'] as const).map((result) => {
    const cluster = releaseWith(result);
    cluster.edit({ gates: [{ ...gate('migrate', 'Pods'), job: { image: 'corrected' } }] });
    settle(cluster);
    expect(condition(cluster, 'Progressing')?.reason).toBe('GateRunning');
    return cluster.gates.running().map(({ spec }) => spec?.template.spec?.containers[0]?.image);
  });
  expect(created).toEqual([['corrected'], ['shop:v2']]);
});

test('a gate cannot omit an init container that does not exist', () => {
  const cluster = gatedCluster({ gates: [{ ...gate('migrate', 'Pods'), omit: { initContainers: ['wiat'] } }] });
  expect(condition(cluster, 'Accepted')?.message).toContain('omits the init container "wiat"');
});

test('a pause stops no gate', () => {
  const cluster = gatedCluster({ gates: migrateAndSmoke });
  rollOut(cluster, 'slow-smoke');
  cluster.edit({ paused: true });
  settle(cluster);
  expect(cluster.gates.running()).toHaveLength(1);
});

test.each([
  [
    'initializing',
    "Init container wait is still running. If it waits for this gate, add it to the gate's omit.initContainers.",
  ],
  ['noQuota', 'exceeded quota'],
] as const)('the status names at once why a gate has not started, and again when it gives up (%s)', (result, words) => {
  const cluster = releaseWith(result);
  expect(progressing(cluster)).toContain(words);
  wait(cluster, 600);
  expect(progressing(cluster)).toContain('(GateFailed): Gate migrate failed. It did not start within 600 s.');
  expect([progressing(cluster), cluster.gates.running()]).toEqual([expect.stringContaining(words), []]);
});

test('the time that a migration takes to start does not count toward its timeout', () => {
  const cluster = releaseWith('noImage');
  wait(cluster, 120);
  cluster.gates.resultOf = () => 'hang';
  settle(cluster);
  const { spec, status } = lastPod(cluster) ?? {};
  const killedMs = Date.parse(status?.startTime ?? '') + 1000 * (spec?.activeDeadlineSeconds ?? 0);
  expect(killedMs - Date.parse(status?.containerStatuses?.[0]?.state?.running?.startedAt ?? '')).toBe(60_000);
  expect(cluster.gates.running()[0]?.spec?.activeDeadlineSeconds).toBeGreaterThan(600 + 60);
});

test('a gate leaves out what it omits, and what belongs to a replica or to a removed container', () => {
  const apparmor = 'container.apparmor.security.beta.kubernetes.io';
  const resizePolicy = [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }];
  const spec = {
    hostname: 'shop',
    subdomain: 'peers',
    initContainers: [
      { name: 'wait', image: 'wait' },
      {
        name: 'proxy',
        image: 'proxy',
        restartPolicy: 'Always',
        resizePolicy,
        ports: [{ containerPort: 80, hostPort: 80 }],
      },
    ],
    containers: [
      { name: 'app', resizePolicy, restartPolicy: 'Never', restartPolicyRules: [{ action: 'Restart' }] },
      { name: 'backup', image: 'backup', volumeMounts: [{ name: 'data', mountPath: '/data' }] },
    ],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
  };
  const annotations = {
    'prometheus.io/scrape': 'true',
    [`${apparmor}/backup`]: 'runtime/default',
    [`${apparmor}/app`]: 'runtime/default',
  };
  const { gates } = gatedCluster({
    template: { metadata: { labels: { app: 'shop' }, annotations }, spec },
    gates: [{ ...gate('migrate', 'Pods'), omit: { initContainers: ['wait'], labels: ['app'] } }],
  });
  const text = JSON.stringify([...gates.jobs.values()][0]?.spec?.template);
  expect(text).not.toMatch(
    /"hostname"|subdomain|"wait"|resizePolicy|restartPolicyRules|hostPort|backup|"data"|prometheus|"app":"shop"/,
  );
  expect(text).toMatch(/apparmor[^"]*\/app".*"proxy"/);
});

test("a migration that the application's required anti-affinity repels names omit.labels, which lets it run", () => {
  const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'shop' } } };
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  const cluster = gatedCluster({ template: { ...template, spec: { affinity } }, gates: [gate('migrate', 'Pods')] });
  cluster.gates.resultOf = () =>
    cluster.gates.running()[0]?.spec?.template.metadata?.labels?.app ? 'repelled' : 'pass';
  rollOut(cluster, 'v2');
  expect(progressing(cluster)).toContain("Add app to the gate's omit.labels.");
  cluster.edit({ gates: [{ ...gate('migrate', 'Pods'), omit: { labels: ['app'] } }] });
  settle(cluster);
  expect(serving(cluster)).toEqual({ v2: 3 });
});

test('a smoke test whose pod is evicted runs again, after whichever write the operator crashes', () => {
  for (let writes = 0; writes < 12; writes++) {
    const cluster = gatedCluster({ gates: [gate('smoke', 'Traffic')] });
    cluster.gates.isHeld = true;
    rollOut(cluster, 'v2');
    cluster.gates.evict();
    cluster.reconcile(writes);
    settle(cluster);
    expect([condition(cluster, 'Progressing')?.reason, cluster.gates.running().length]).toEqual(['GateRunning', 1]);
    cluster.gates.isHeld = false;
    settle(cluster);
    expect(serving(cluster)).toEqual({ v2: 3 });
  }
});

test('a migration whose pod is evicted is not repeated, because it may be half done', () => {
  const cluster = releaseWith('hang');
  cluster.gates.evict();
  settle(cluster);
  expect([cluster.app.status?.lastRollout?.aborted?.reason, cluster.gates.running()]).toEqual(['GateFailed', []]);
});

test("a memory autoscaler does not count a gate's pod", () => {
  const cluster = releaseWith('hang');
  const pods = [...cluster.gates.pods.values(), ...cluster.live()];
  expect(pods.filter((pod) => isInScaleSelector(cluster, pod))).toEqual(cluster.live());
});
