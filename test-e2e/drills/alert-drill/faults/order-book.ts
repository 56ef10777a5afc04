import { PersistentVolumeClaim } from '@sluice/runtime';
import { onNode } from '../../../../hack/local/deploy/containers.ts';
import { createTlsSecret } from '../deploy.ts';
import type { DrillEnvironment } from '../drill-environment.ts';
import { BACKUP_CLAIM, TLS_SECRET, workloads } from '../workloads.ts';
import { type Fault, wrongSpec } from './fault.ts';

export const bookFaults: readonly Fault[] = [
  {
    name: 'unschedulable',
    workload: workloads.bonds,
    alert: 'SluiceBookDown',
    cause: /Problem: Unschedulable/,
    remedy: ['apply'],
    inject: wrongSpec({ pod: { nodeSelector: { 'example.com/pool': 'retired' } } }),
  },
  {
    name: 'lost-volumes',
    workload: workloads.westSpot,
    alert: 'SluiceBookQuorumLost',
    cause: /Problem: QuorumLost/,
    remedy: ['accept-data-loss'],
    async inject({ kubectl }, { namespace, name }) {
      const objects = [0, 2].flatMap((ordinal) => [`pvc/data-${name}-${ordinal}`, `pod/${name}-${ordinal}`]);
      await kubectl('delete', ...objects, '-n', namespace, '--wait=false');
      return { choose: (status) => ({ ...status.match(/accept-data-loss=(?<INCIDENT>\S+)/)?.groups }) };
    },
  },
  {
    name: 'unreadable-volume',
    workload: workloads.futures,
    alert: 'SluiceBookQuorumAtRisk',
    cause: /Problem: .*\n.*futures-2.*permission denied/,
    remedy: ['reclone'],
    schedule: 'early',
    async inject(drill, { namespace, name }) {
      const pod = `${name}-2`;
      await setVolumeMode(drill, namespace, `data-${pod}`, '000');
      // The running member is unaffected for as long as its files are open.
      await drill.kubectl('delete', 'pod', pod, '-n', namespace, '--wait=false');
      return { labels: { pod } };
    },
  },
  {
    name: 'broker-down',
    workload: workloads.eastSpot,
    alert: 'SluicePublishingFailing',
    cause: /Problem: BrokerUnreachable/,
    remedy: ['broker'],
    async inject({ kubectl }, { namespace }) {
      const scale = (replicas: number) =>
        kubectl('scale', 'statefulset/nats', '-n', namespace, `--replicas=${replicas}`);
      await scale(0);
      return { repair: () => scale(1) };
    },
  },
  {
    name: 'backup-target',
    workload: workloads.eastSpot,
    alert: 'SluiceBackupFailing',
    cause: /Problem: TargetUnavailable/,
    remedy: ['backup'],
    async inject(drill, { namespace }) {
      await setVolumeMode(drill, namespace, BACKUP_CLAIM, '000');
      return { repair: () => setVolumeMode(drill, namespace, BACKUP_CLAIM, '777') };
    },
  },
  {
    name: 'unknown-version',
    workload: workloads.options,
    alert: 'SluiceSpecRejected',
    cause: /Problem: UnknownVersion/,
    remedy: ['apply'],
    inject: wrongSpec({ version: '99.0.0' }),
  },
  {
    name: 'expiring-certificate',
    workload: workloads.options,
    alert: 'SluiceCertificateExpiring',
    cause: /: CertificateExpiring/,
    remedy: ['renew'],
    async inject(drill, { namespace, name }) {
      await drill.kubectl('delete', 'secret', TLS_SECRET, '-n', namespace);
      await createTlsSecret(drill, 2);
      // A change to the pod makes the kubelet refresh its Secret volumes immediately.
      await drill.kubectl('annotate', 'pod', `${name}-0`, '-n', namespace, 'example.com/refresh=true');
      return { choose: () => ({ SECRET: TLS_SECRET, ...drill.certificate(90) }) };
    },
  },
];

/** Sets the permissions of the directory on a node that backs the PersistentVolumeClaim `name`. */
async function setVolumeMode(
  { client, kubectl }: DrillEnvironment,
  namespace: string,
  name: string,
  mode: string,
): Promise<void> {
  const claim = await client.get(PersistentVolumeClaim, { namespace, name });
  const node = claim?.metadata.annotations?.['volume.kubernetes.io/selected-node'];
  if (node === undefined) throw new Error(`PersistentVolumeClaim ${namespace}/${name} is not bound to a node`);
  const path = await kubectl('get', `pv/pvc-${claim?.metadata.uid}`, '-o=jsonpath={.spec.hostPath.path}');
  await onNode(node, `chmod ${mode} '${path}'`);
}
