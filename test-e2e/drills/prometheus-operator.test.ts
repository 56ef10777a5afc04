import { Pod } from '@sluice/runtime';
import { expect, vi } from 'vitest';
import { during } from '../../cli/screen/screen.ts';
import { ruleGroups } from '../../config/alerts/source/rules.ts';
import { dashboardQueries } from '../../config/grafana/source/index.ts';
import { OPERATOR_NAMESPACE } from '../../hack/local/deploy/operator.ts';
import { prometheusImage } from '../../hack/local/deploy/prometheus.ts';
import { activeTargets, loadedRules, querySeries } from '../../hack/local/deploy/prometheus-api.ts';
import { startPrometheusOperator } from '../../test-harness/servers/controllers.ts';
import { applyBook, leaderWith } from '../fixtures/book.ts';
import { startBucket } from '../fixtures/bucket.ts';
import { startClientPod } from '../fixtures/client-pod.ts';
import { waitFor } from '../fixtures/cluster.ts';
import { applyCounter, counterOf } from '../fixtures/counter.ts';
import { type Drill, drill } from '../fixtures/drill.ts';
import { finishRequestFlow, type RequestFlow, startRequestFlow } from '../fixtures/request-flow.ts';
import { progressIs, type SampleApp, sampleApps } from '../fixtures/sample-apps.ts';
import { installations } from './prometheus-operator/installations.ts';
import {
  applyObjects,
  connectPrometheus,
  prometheusAccess,
  prometheusResource,
} from './prometheus-operator/prometheus.ts';

const patience = { timeout: 240_000, interval: 2_000 };
const RESOURCES = ['AppDeployment go-app', 'OrderBook spot', 'SequenceCounter numbers'];

/** Starts a resource of each kind, with a little traffic. Resolves to the client of the application. */
async function startWorkloads(context: Drill): Promise<RequestFlow> {
  const { client, kubectl, namespace, images, cleanUp } = context;
  const bucket = await startBucket();
  cleanUp.defer(() => bucket.stop());
  await bucket.createSecret(kubectl, namespace);
  const book = { namespace, name: 'spot' };
  const backup = { schedule: '0 * * * *', retentionDays: 1, verify: true, ...bucket.place };
  await applyBook(client, book, { replicas: 1, backup });
  const [app] = sampleApps(context) as [SampleApp];
  const ports = [
    { name: 'http', containerPort: 8080 },
    { name: 'metrics', containerPort: 9090 },
  ];
  await app.apply({ version: '1.0.0', replicas: 1, ports });
  await counterOf(context).apply({ replicas: 1 });
  await app.reaches('rolled out', progressIs('RolloutComplete'));
  await waitFor('the order book serves', () => leaderWith(1, client, book));
  const image = images['node-app'];
  await startClientPod(client, kubectl, {
    namespace,
    name: 'client',
    image,
    program: 'test-e2e/fixtures/clients/recording.ts',
    env: { URLS: 'http://spot:8080/v1/orders,http://numbers:8080/v1/next', PAUSE_MS: '500' },
    labels: { 'client.sluice.dev/spot': 'true', 'client.sluice.dev/numbers': 'true' },
    cpu: '50m',
  });
  return startRequestFlow(client, kubectl, { namespace, image, urls: ['http://go-app:8080'], isLight: true });
}

/** Expects exactly one healthy target for each pod of the operator and of the resources. Resolves to their number. */
async function expectTargets({ client, namespace }: Drill, url: string): Promise<number> {
  const groups = [
    { namespace: OPERATOR_NAMESPACE, app: 'sluice-operator', count: 2 },
    { namespace, app: 'order-book', name: 'spot', count: 1 },
    { namespace, app: 'order-book-backup', name: 'spot', count: 1 },
    { namespace, app: 'sequence-counter', name: 'numbers', count: 1 },
    { namespace, app: 'app-deployment', name: 'go-app', count: 1 },
  ];
  const check = async (): Promise<number> => {
    const expected = [];
    for (const { count, ...labels } of groups) {
      const labelSelector =
        labels.app === 'app-deployment' ? 'sluice.dev/app-deployment' : `app.kubernetes.io/name=${labels.app}`;
      const { items } = await client.list(Pod, { namespace: labels.namespace, labelSelector });
      const running = items.filter(({ status }) => status?.phase === 'Running');
      expect(running, labels.app).toHaveLength(count);
      for (const { metadata, spec } of running)
        expected.push({ ...labels, pod: metadata.name, node: spec?.nodeName, health: 'up', lastError: '' });
    }
    const targets = (await activeTargets(url))
      .filter(({ labels }) => groups.some((group) => group.namespace === labels.namespace))
      .map(({ labels: { namespace, app, name, pod, node }, health, lastError }) => {
        return { namespace, app, name, pod, node, health, lastError };
      });
    const byPod = (a: { pod: unknown }, b: { pod: unknown }) => String(a.pod).localeCompare(String(b.pod));
    expect(targets.toSorted(byPod)).toEqual(expected.toSorted(byPod));
    return targets.length;
  };
  return vi.waitFor(check, patience);
}

/** Returns the panels without data, except those that need an optional feature or an event. */
async function emptyPanels(namespace: string, url: string): Promise<string[]> {
  const queries = dashboardQueries({ namespace: `=~"${namespace}|${OPERATOR_NAMESPACE}"` }, '2m').filter(
    ({ needs }) => needs === undefined,
  );
  const empty = [];
  for (const [title, series] of Map.groupBy(queries, ({ dashboard, panel }) => `${dashboard}: ${panel}`)) {
    const results = await Promise.all(series.map(({ expr }) => querySeries(expr, undefined, url)));
    if (results.flat().length === 0) empty.push(title);
  }
  return empty;
}

/** Makes the counter run out of memory, and repairs it. Resolves to the seconds until its alert fired. */
async function expectAlert(context: Drill, url: string): Promise<number> {
  const counter = counterOf(context);
  const pages = () =>
    querySeries(`ALERTS{alertstate="firing", priority="P0", namespace="${context.namespace}"}`, undefined, url);
  expect(await pages()).toEqual([]);
  const startMs = Date.now();
  const memory = { memory: '20Mi' };
  await applyCounter(context.client, counter.key, {
    replicas: 1,
    pod: { resources: { requests: memory, limits: memory } },
  });
  const alert = { alertname: 'SluiceCounterDown', kind: 'SequenceCounter', severity: 'critical', ...counter.key };
  await expect.poll(pages, patience).toMatchObject([alert]);
  const seconds = Math.round((Date.now() - startMs) / 1_000);
  await counter.apply({ replicas: 1 });
  await expect.poll(pages, patience).toEqual([]);
  return seconds;
}

drill(
  'a Prometheus of the Prometheus Operator scrapes every pod, fills the dashboards and fires an alert',
  ['sequence-counter'],
  async (context) => {
    const { kubectl, namespace, screen, cleanUp } = context;
    cleanUp.defer(await startPrometheusOperator(kubectl, [OPERATOR_NAMESPACE, namespace]));
    cleanUp.defer(await applyObjects(prometheusAccess(namespace)));
    await kubectl('label', 'namespace', namespace, 'metrics.sluice.dev/scraper=true');
    // Many installations give the operator's pods this label. It must not replace the `name` label of their metrics.
    const labelOperator = (label: string) =>
      kubectl('-n', OPERATOR_NAMESPACE, 'label', 'pods', '-l', 'app.kubernetes.io/name=sluice-operator', label);
    await labelOperator('app.kubernetes.io/instance=sluice');
    cleanUp.defer(async () => void (await labelOperator('app.kubernetes.io/instance-')));
    const image = await during(screen, 'Prometheus image', prometheusImage);
    const requests = await during(screen, 'workloads', () => startWorkloads(context));

    const figures: Record<string, object> = {};
    for (const { name, objects, prometheus } of await installations(context)) {
      await during(screen, name, async (step) => {
        // Each installation gets a new Prometheus, so that no series of the previous one can satisfy a check.
        await using installed = new AsyncDisposableStack();
        installed.defer(await applyObjects(objects));
        installed.defer(await applyObjects([prometheusResource(namespace, image, prometheus)]));
        const { url, stop } = await connectPrometheus(context);
        installed.defer(stop);
        step.update('targets');
        const targets = await expectTargets(context, url);
        step.update('rules');
        // This rule joins the metrics of the operator with those of the pods, and arms the outage alerts.
        const armed = async () =>
          (
            await querySeries(
              `sluice:resource_last_serving:timestamp_seconds{namespace="${namespace}"} > 0`,
              undefined,
              url,
            )
          )
            .map((labels) => `${labels.kind} ${labels.name}`)
            .toSorted();
        await expect.poll(armed, patience).toEqual(RESOURCES);
        step.update('dashboards');
        // A rate has no data until the second scrape.
        await expect.poll(() => emptyPanels(namespace, url), { ...patience, interval: 10_000 }).toEqual([]);
        step.update('alert');
        // All installations have the same rules, so the one that changes the most labels fires the alert.
        const alertSeconds = name === 'openshift-tenant' ? await expectAlert(context, url) : undefined;
        const rules = await loadedRules(url);
        expect(rules).toHaveLength(ruleGroups().flatMap((group) => group.rules).length);
        expect(rules.filter(({ lastError }) => lastError)).toEqual([]);
        figures[name] = { targets, rules: rules.length, alertSeconds };
        context.report(figures);
      });
    }
    // A client that keeps connecting would hold the deleted application's last pod until its drain deadline.
    expect(await finishRequestFlow(requests)).toMatchObject({ failed: 0, severed: 0 });
  },
);
