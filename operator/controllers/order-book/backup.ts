import type { OrderBook, OrderBookStatus } from '@sluice/api';
import {
  backupErrors,
  backupKeys,
  backupName,
  backupVariables,
  METRICS_PORT,
  paths,
  variables,
} from '@sluice/contract';
import { type ConditionInput, type Lease, type PlannedApply, StatefulSet } from '@sluice/runtime';
import { Cron } from 'croner';
import type { Rejection } from '../children/acceptance.ts';
import { cut } from '../children/foreign-text.ts';
import { emptyLease, leaseRule, podIdentity, readLeases } from '../children/identity.ts';
import { podLabels } from '../children/labels.ts';
import { networkPolicy } from '../children/network-policy.ts';
import { fromField, restrictedContainer, restrictedPod, USER } from '../children/pod-security.ts';
import { describePlace, placeParts } from './backup-place.ts';
import { bookChild } from './names.ts';
import { memoryLimit } from './settings.ts';

// Who backs a book up: a pod of its own that follows the log of the members. docs/development/decisions/0028-backups-follow-the-log.md.

const CONTAINER = 'backup';
type PodSpec = NonNullable<NonNullable<StatefulSet['spec']>['template']['spec']>;

/** Labels of that pod: it is none of the members, and no Service leads to it. */
export function backupPods(book: string): Record<string, string> {
  return podLabels('order-book-backup', book);
}

/** Why the schedule cannot be kept; CEL knows its shape only. */
export function scheduleRejection({ spec: { backup } }: OrderBook): Rejection | undefined {
  if (backup === undefined) return undefined;
  try {
    const next = new Cron(backup.schedule, { timezone: 'UTC', paused: true }).nextRun(new Date(0));
    if (next !== null) return undefined;
  } catch {
    // It says what is wrong with it in words of its own.
  }
  const message = `spec.backup.schedule "${backup.schedule}" names no time: give five cron fields, such as "0 * * * *" for every hour.`;
  return { reason: 'InvalidSchedule', message };
}

export interface BackupInput {
  readonly image: string;
  /** Leases of the leader and of all members. */
  readonly leases: readonly string[];
  readonly isIsolated: boolean;
  /** The StatefulSet of the pod as it is. */
  readonly live: StatefulSet | undefined;
  /** The book hibernates, and nothing new is to be backed up. */
  readonly sleeps: boolean;
}

/** The pod that backs the book up, and what it needs. Where none is wanted any more, its StatefulSet stays without a pod. */
export function backupChildren(book: OrderBook, input: BackupInput): PlannedApply[] {
  const { live } = input;
  if (book.spec.backup === undefined) return live === undefined ? [] : [stopped(book, input.image)];
  const name = backupName(book.metadata.name);
  const metadata = bookChild(book, name);
  const policy = networkPolicy({
    metadata,
    name,
    pods: backupPods(book.metadata.name),
    clientPorts: [],
    peerPorts: [],
    clients: [],
  });
  return [
    emptyLease(metadata),
    ...podIdentity(metadata, [leaseRule([name]), readLeases(input.leases)]),
    ...(input.isIsolated ? [policy] : []),
    statefulSet(book, book.spec.backup, input),
  ];
}

/**
 * Only the garbage collector deletes a StatefulSet: the operator has no right to. Its template has to be there, and what others wrote into the
 * live one is not ours to repeat.
 */
function stopped(book: OrderBook, image: string): PlannedApply {
  const container = { name: CONTAINER, image, securityContext: restrictedContainer };
  return setOf(book, 0, { securityContext: restrictedPod, containers: [container] });
}

function setOf(book: OrderBook, replicas: number, pod: PodSpec): PlannedApply {
  const name = backupName(book.metadata.name);
  const labels = backupPods(book.metadata.name);
  const object: StatefulSet = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: bookChild(book, name),
    spec: {
      replicas,
      serviceName: name,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: pod },
    },
  };
  return { resource: StatefulSet, object };
}

function statefulSet(
  book: OrderBook,
  backup: NonNullable<OrderBook['spec']['backup']>,
  { image, sleeps }: BackupInput,
): PlannedApply {
  const { name: bookName, namespace = '', uid = '' } = book.metadata;
  const name = backupName(bookName);
  const place = placeParts(backup, { name: bookName, namespace, uid });
  const probe = (path: string) => ({ httpGet: { path, port: 'metrics' }, timeoutSeconds: 3 });
  const settings = {
    [backupVariables.schedule]: backup.schedule,
    [backupVariables.retentionDays]: String(backup.retentionDays),
    [backupVariables.verify]: String(backup.verify),
    [variables.host]: '0.0.0.0',
    [variables.metricsPort]: String(METRICS_PORT),
    [variables.logLevel]: 'info',
  };
  return setOf(book, sleeps ? 0 : 1, {
    serviceAccountName: name,
    automountServiceAccountToken: true,
    securityContext: {
      ...restrictedPod,
      runAsGroup: USER,
      fsGroup: USER,
      fsGroupChangePolicy: 'OnRootMismatch',
    },
    containers: [
      {
        name: CONTAINER,
        image,
        imagePullPolicy: 'IfNotPresent',
        command: ['node', '/app/backup-program.js', 'run'],
        env: [
          fromField(variables.podName, 'metadata.name'),
          ...Object.entries(settings).map(([key, value]) => ({ name: key, value })),
          ...place.env,
        ],
        ports: [{ name: 'metrics', containerPort: METRICS_PORT, protocol: 'TCP' }],
        terminationMessagePolicy: 'FallbackToLogsOnError',
        readinessProbe: { ...probe(paths.ready), periodSeconds: 5 },
        // While a backup is restored and compared it answers nobody.
        livenessProbe: { ...probe(paths.live), periodSeconds: 30, failureThreshold: 10 },
        resources: { requests: { cpu: '20m', memory: '128Mi' }, limits: { memory: memoryLimit(book) } },
        securityContext: { ...restrictedContainer, readOnlyRootFilesystem: true },
        volumeMounts: [...place.volumeMounts],
      },
    ],
    volumes: [...place.volumes],
  });
}

/** What the pod says of the backups, as far as it can be believed. */
interface BackupReport {
  readonly state: string;
  readonly sentence: string;
  readonly backedUpAt: string | undefined;
  readonly restoredAt: string | undefined;
  readonly restoreMs: number | undefined;
}

export function readBackup(lease: Lease | undefined): BackupReport | undefined {
  const annotations = lease?.metadata.annotations ?? {};
  const state = annotations[backupKeys.state];
  if (state === undefined || !/^\w{1,64}$/.test(state)) return undefined;
  const timeIn = (key: string): string | undefined => {
    const text = annotations[key] ?? '';
    return /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?Z$/.test(text) && !Number.isNaN(Date.parse(text))
      ? text.replace(/\.\d+/, '')
      : undefined;
  };
  const restoreMs = annotations[backupKeys.restoreMs] ?? '';
  return {
    state,
    sentence: cut(annotations[backupKeys.sentence] ?? ''),
    backedUpAt: timeIn(backupKeys.backedUpAt),
    restoredAt: timeIn(backupKeys.restoredAt),
    restoreMs: /^\d{1,9}$/.test(restoreMs) ? Number(restoreMs) : undefined,
  };
}

/** Everything that a status says of backups; nothing for a book without them. */
export interface BackupStatus {
  readonly conditions: readonly ConditionInput[];
  readonly fields: Pick<OrderBookStatus, 'lastBackupTime' | 'lastVerifiedRestoreTime' | 'lastRestoreSeconds'>;
}

const reasons: Readonly<Record<string, string>> = {
  [backupErrors.unavailable]: 'TargetUnavailable',
  [backupErrors.secret]: 'SecretMissing',
  [backupErrors.unreachable]: 'NoMember',
  [backupErrors.differs]: 'BackupDiffers',
};

/** `sleeps`: the book hibernates, and its backups are as they were then. */
export function backupStatus(
  book: OrderBook,
  set: StatefulSet | undefined,
  lease: Lease | undefined,
  sleeps: boolean,
): BackupStatus {
  const { backup } = book.spec;
  if (backup === undefined) return { conditions: [], fields: {} };
  const report = readBackup(lease);
  const { backedUpAt, restoredAt, restoreMs } = report ?? {};
  return {
    conditions: [
      backedUp(book, set?.status?.readyReplicas === 1 || sleeps, report),
      ...(backup.verify ? [verified(report)] : []),
    ],
    fields: {
      ...(backedUpAt !== undefined && { lastBackupTime: backedUpAt }),
      ...(restoredAt !== undefined && { lastVerifiedRestoreTime: restoredAt }),
      ...(restoredAt !== undefined && restoreMs !== undefined && { lastRestoreSeconds: Math.ceil(restoreMs / 1_000) }),
    },
  };
}

function backedUp({ metadata, spec }: OrderBook, isReady: boolean, report: BackupReport | undefined): ConditionInput {
  const type = 'BackedUp';
  const pod = `${backupName(metadata.name)}-0`;
  const place = spec.backup === undefined ? '' : describePlace(spec.backup);
  if (report !== undefined && report.state !== 'ok') {
    const message = cut(`${report.state}: ${report.sentence}`);
    return { type, status: 'False', reason: reasons[report.state] ?? 'BackupFails', message };
  }
  if (!isReady) {
    const message = `Pod ${pod}, which makes the backups, is not ready: kubectl describe pod ${pod} says why.`;
    return { type, status: 'False', reason: 'PodNotReady', message };
  }
  if (report?.backedUpAt === undefined) {
    return { type, status: 'Unknown', reason: 'NotReported', message: `Waiting for the first backup in ${place}.` };
  }
  const message = `Every command goes to ${place} within seconds.`;
  return { type, status: 'True', reason: 'FollowsTheLog', message };
}

function verified(report: BackupReport | undefined): ConditionInput {
  const type = 'BackupVerified';
  if (report?.state === backupErrors.differs) {
    return { type, status: 'False', reason: 'BackupDiffers', message: report.sentence };
  }
  if (report?.restoredAt === undefined) {
    return { type, status: 'Unknown', reason: 'NotRestored', message: 'No backup was restored yet.' };
  }
  return { type, status: 'True', reason: 'Restored', message: 'The latest backup was restored, and is the same book.' };
}
