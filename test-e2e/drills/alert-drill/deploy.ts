import { eventually, PersistentVolumeClaim } from '@sluice/runtime';
import type { Step } from '../../../cli/screen/screen.ts';
import { LAST_SERVING } from '../../../config/alerts/source/outages.ts';
import { writeOverlay } from '../../../hack/local/deploy/overlay.ts';
import { querySeries } from '../../../hack/local/deploy/prometheus-api.ts';
import { hasLabels } from '../../fixtures/alert-receiver.ts';
import { startClientPod } from '../../fixtures/client-pod.ts';
import { type DrillEnvironment, patience } from './drill-environment.ts';
import { BACKUP_CLAIM, BROKER_SECRET, EAST, labelsOf, TLS_SECRET, type Workload } from './workloads.ts';

/** Creates the workloads and their clients. Resolves when Prometheus has seen each serve, which arms its P0 alert. */
export async function deployWorkloads(
  drill: DrillEnvironment,
  workloads: readonly Workload[],
  step: Step,
): Promise<void> {
  await createDependencies(drill);
  for (const workload of workloads) await drill.apply(workload);
  for (const workload of workloads) {
    step.update(`waiting for ${workload.namespace}/${workload.name}`);
    await drill.waitUntilReady(workload);
  }
  await startTraffic(
    drill,
    workloads.filter(({ hasTraffic }) => hasTraffic),
  );
  step.update('waiting for Prometheus');
  await eventually('Prometheus sees every workload serve', patience, async () => {
    const serving = await querySeries(`${LAST_SERVING} > 0`);
    const missing = workloads.map(labelsOf).filter((wanted) => !serving.some((labels) => hasLabels(labels, wanted)));
    if (missing.length > 0) throw new Error(`missing: ${JSON.stringify(missing)}`);
    return true;
  });
}

/** Creates the TLS Secret with a certificate that is valid for `days`. */
export async function createTlsSecret(drill: DrillEnvironment, days: number): Promise<void> {
  const { CERT, KEY } = drill.certificate(days);
  await drill.kubectl('create', 'secret', 'tls', TLS_SECRET, '-n', EAST, `--cert=${CERT}`, `--key=${KEY}`);
}

async function createDependencies(drill: DrillEnvironment): Promise<void> {
  const { client, kubectl, fixtures } = drill;
  await createTlsSecret(drill, 30);
  const login = ['--from-literal=password=drill', '--from-literal=sluice.dev_broker-credentials=book:drill'];
  await kubectl('create', 'secret', 'generic', BROKER_SECRET, '-n', EAST, ...login);
  const broker = await writeOverlay({ name: 'nats', base: 'config/nats', images: { nats: fixtures.images.nats } });
  await kubectl('apply', '-n', EAST, '-k', broker);
  await client.create(PersistentVolumeClaim, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace: EAST, name: BACKUP_CLAIM },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
}

async function startTraffic(
  { client, kubectl, fixtures }: DrillEnvironment,
  workloads: readonly Workload[],
): Promise<void> {
  for (const [namespace, targets] of Map.groupBy(workloads, (workload) => workload.namespace)) {
    await startClientPod(client, kubectl, {
      namespace,
      name: 'traffic',
      image: fixtures.images['node-app'],
      program: 'test-e2e/drills/alert-drill/traffic.ts',
      env: {
        TARGETS: JSON.stringify(
          targets.map(({ kind, name }) => ({ kind, url: `http://${name}.${namespace}.svc.cluster.local.:8080` })),
        ),
      },
      labels: Object.fromEntries(targets.map(({ name }) => [`client.sluice.dev/${name}`, 'true'])),
    });
  }
}
