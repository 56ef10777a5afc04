import { backupKeys, backupReport, bookRequestKeys, quorumKeys, reportKeys } from '@sluice/contract';
import {
  controllerReference,
  type Lease,
  type NetworkPolicy,
  type Pod,
  type Role,
  type ServiceAccount,
  type StatefulSet,
} from '@sluice/runtime';
import { describe, expect, it } from 'vitest';
import { noBackup } from '../testing/no-backup.ts';
import {
  backup,
  bookWith,
  createdSet,
  leaderLease,
  leaseWith,
  observedWith,
  planned,
  running,
} from '../testing/plans.ts';

describe('a book with spec.backup', () => {
  const book = bookWith({ backup });

  it('uses the replicated log, and runs a backup pod that may write only its own Lease', () => {
    const { find } = planned(observedWith(book));
    const member = find<StatefulSet>('StatefulSet', 'spot')?.spec?.template.spec;
    expect(member?.initContainers?.map(({ name }) => name)).toEqual(['order-book-log']);
    expect(find<Lease>('Lease', 'spot-leader')?.metadata.annotations?.[quorumKeys.backup]).toBe('spot-backup');
    expect(find<Role>('Role', 'spot-backup')?.rules?.map(({ resourceNames, verbs }) => [resourceNames, verbs])).toEqual(
      [
        [['spot-backup'], ['get', 'update']],
        [['spot-leader', 'spot-0'], ['get']],
      ],
    );
    const reader = {
      podSelector: { matchLabels: expect.objectContaining({ 'app.kubernetes.io/name': 'order-book-backup' }) },
    };
    expect(find<NetworkPolicy>('NetworkPolicy', 'spot')?.spec?.ingress).toContainEqual({
      from: [reader],
      ports: [{ protocol: 'TCP', port: 8443 }],
    });
    // Every rule must list ports, because a rule without ports opens all of them.
    expect(
      find<NetworkPolicy>('NetworkPolicy', 'spot-backup')?.spec?.ingress?.map(({ ports }) => ports?.length),
    ).toEqual([1]);
  });

  it('mounts the required Secret keys in the backup pod, and none in the members', () => {
    const { find } = planned(observedWith(book));
    const pod = find<StatefulSet>('StatefulSet', 'spot-backup')?.spec?.template.spec;
    const items = pod?.volumes
      ?.flatMap(({ projected }) => projected?.sources ?? [])
      .map(({ secret }) => [secret?.name, secret?.items?.map(({ key }) => key)]);
    expect(items).toEqual([
      ['store', ['sluice.dev_backup-access-key-id', 'sluice.dev_backup-secret-access-key', 'ca.crt']],
      ['key', ['sluice.dev_backup-encryption-key']],
    ]);
    expect(JSON.stringify(find('StatefulSet', 'spot'))).not.toMatch(/"(store|key)"/);
  });

  it('reports the state and message of the backup pod', () => {
    const set = running(planned(observedWith(book)).find<StatefulSet>('StatefulSet', 'spot-backup'));
    const seen = (annotations: Record<string, string>, statefulSet: StatefulSet | undefined = set) =>
      planned(observedWith(book, { backup: { ...noBackup.backup, statefulSet, lease: leaseWith(annotations) } }));
    const states = (annotations: Record<string, string>, statefulSet?: StatefulSet) => {
      const { condition } = seen(annotations, statefulSet);
      return [condition('BackedUp'), condition('BackupVerified')].map((one) => `${one?.status} ${one?.reason}`);
    };
    const good = {
      [backupKeys.state]: 'ok',
      [backupKeys.backedUpAt]: '2026-12-24T09:00:00.123Z',
      [backupKeys.restoredAt]: '2026-12-24T09:00:01.456Z',
      [backupKeys.restoreMs]: '1201',
    };
    expect(states({})).toEqual(['Unknown NotReported', 'Unknown NotRestored']);
    expect(states(good)).toEqual(['True FollowsTheLog', 'True Restored']);
    expect(seen(good).status).toMatchObject({
      lastBackupTime: '2026-12-24T09:00:00Z',
      lastVerifiedRestoreTime: '2026-12-24T09:00:01Z',
      lastRestoreSeconds: 2,
    });
    expect(states(good, { ...set, status: { replicas: 1 } })).toEqual(['False PodNotReady', 'True Restored']);
    const away = { ...good, [backupKeys.state]: 'SLUICE_BACKUP_UNAVAILABLE', [backupKeys.sentence]: 'It is full.' };
    expect(states(away)).toEqual(['False TargetUnavailable', 'True Restored']);
    const differs = { ...good, [backupKeys.verifyState]: 'SLUICE_BACKUP_DIFFERS' };
    expect(states(differs)).toEqual(['True FollowsTheLog', 'False BackupDiffers']);
  });

  it.each([
    { archived: 3, pods: 1, expected: 'Unknown FinishingUpload' },
    { archived: 3, pods: 0, expected: 'False ArchiveBehind' },
    { archived: 6, pods: 0, expected: 'True FollowsTheLog' },
  ])('that hibernates at command 6 with $archived archived and $pods backup pods is $expected', (row) => {
    const time = '2026-12-24T09:00:00Z';
    const range = { fromSequence: 1, fromTime: time, toSequence: row.archived, toTime: time, gaps: 0 };
    const set = planned(observedWith(book)).find<StatefulSet>('StatefulSet', 'spot-backup') as StatefulSet;
    const lease = leaseWith({
      [backupKeys.state]: 'ok',
      [backupKeys.backedUpAt]: time,
      [backupKeys.uid]: 'uid-spot',
      [backupKeys.range]: JSON.stringify(range),
    });
    const metadata = { ...book.metadata, annotations: { [bookRequestKeys.hibernate]: 'true' } };
    const observed = observedWith(
      { ...book, metadata },
      {
        lease: leaderLease(6, { [reportKeys.activeAt]: time }),
        backup: { ...noBackup.backup, statefulSet: { ...set, status: { replicas: row.pods } }, lease },
      },
    );
    const backedUp = planned(observed).condition('BackedUp');
    expect(`${backedUp?.status} ${backedUp?.reason}`).toBe(row.expected);
  });

  it('stops the backup pod and removes the conditions when spec.backup is removed', () => {
    const first = planned(observedWith(book));
    const set = running(first.find<StatefulSet>('StatefulSet', 'spot-backup'));
    const before = { ...bookWith({}), ...(first.status && { status: first.status }) };
    Object.assign(set.spec?.template.metadata ?? {}, { annotations: { stranger: 'x'.repeat(100_000) } });
    const { find, condition } = planned(observedWith(before, { backup: { ...noBackup.backup, statefulSet: set } }));
    const { replicas, selector, template } = find<StatefulSet>('StatefulSet', 'spot-backup')?.spec ?? {};
    expect({ replicas, selector }).toEqual({ replicas: 0, selector: set.spec?.selector });
    // The operator's admission policy requires the ServiceAccount name.
    expect(template?.spec?.serviceAccountName).toBe('spot-backup');
    expect(template?.metadata).toEqual({ labels: set.spec?.template.metadata?.labels });
    expect([condition('BackedUp'), condition('BackupVerified')]).toEqual([undefined, undefined]);
  });

  it.each(['61 * * * *', '0 0 31 2 *'])('is rejected with the schedule %s, which never fires', (schedule) => {
    const { condition, apply } = planned(observedWith(bookWith({ backup: { ...backup, schedule } })));
    expect(condition('Accepted')).toMatchObject({ status: 'False', reason: 'InvalidSchedule' });
    expect(apply).toEqual([]);
  });
});

describe('backup settings', () => {
  const podOf = (settings: object) => {
    const { find } = planned(observedWith(bookWith({ backup: { ...backup, ...settings } })));
    const template = find<StatefulSet>('StatefulSet', 'spot-backup')?.spec?.template;
    const sources = template?.spec?.volumes?.flatMap(({ projected }) => projected?.sources ?? []) ?? [];
    return {
      template,
      env: Object.fromEntries(template?.spec?.containers[0]?.env?.map(({ name, value }) => [name, value]) ?? []),
      files: sources.flatMap(({ secret }) => secret?.items?.map(({ path }) => `${secret.name}:${path}`)),
      account: find<ServiceAccount>('ServiceAccount', 'spot-backup'),
    };
  };
  const s3With = (more: object) => ({ target: { s3: { ...backup.target.s3, ...more } } });

  it('mounts previous keys, also after encryption is turned off', () => {
    const { env, files } = podOf({ encryption: undefined, previousKeys: [{ secretName: 'a' }, { secretName: 'b' }] });
    expect(files.slice(3)).toEqual(['a:previous-encryption-key-0', 'b:previous-encryption-key-1']);
    expect(env.SLUICE_BACKUP_ENCRYPTED).toBeUndefined();
  });

  it('passes the region and a session token', () => {
    const { env, files } = podOf(s3With({ region: 'eu-west-1', credentials: 'SessionToken' }));
    expect(env.SLUICE_BACKUP_REGION).toBe('eu-west-1');
    expect(files).toContain('store:session-token');
  });

  it('with pod identity, annotates the ServiceAccount and mounts no access key', () => {
    const roleArn = 'arn:aws:iam::111122223333:role/books';
    const { env, files, account, template } = podOf(s3With({ credentials: 'PodIdentity', roleArn }));
    expect([env.SLUICE_BACKUP_POD_IDENTITY, files]).toEqual(['true', ['store:ca.crt', 'key:encryption-key']]);
    expect(account?.metadata.annotations).toEqual({ 'eks.amazonaws.com/role-arn': roleArn });
    expect(template?.metadata?.annotations).toEqual(account?.metadata.annotations);
  });

  const azure = { storageAccount: 'shop', container: 'books', prefix: 'eu', secretName: 'store' };
  const gcs = { bucket: 'books', prefix: 'eu', secretName: 'store' };

  it.for([
    [{ azure }, 'azure://shop/books/eu', 'azure-account-key'],
    [{ azure: { ...azure, credentials: 'SASToken' } }, 'azure://shop/books/eu', 'azure-sas-token'],
    [{ gcs }, 'gs://books/eu', 'gcs-service-account-key'],
  ] as const)('mounts only the selected credentials of %j', ([target, url, file]) => {
    const { env, files, template } = podOf({ target });
    expect([env.SLUICE_BACKUP_TARGET, env.SLUICE_BACKUP_POD_IDENTITY]).toEqual([url, undefined]);
    expect(files).toEqual([`store:${file}`, 'store:ca.crt', 'key:encryption-key']);
    expect(template?.metadata).toEqual(podOf({}).template?.metadata);
  });

  it.for([
    [
      { azure: { ...azure, credentials: 'WorkloadIdentity', clientID: 'id' } },
      'azure.workload.identity/client-id',
      'true',
    ],
    [
      { gcs: { ...gcs, credentials: 'WorkloadIdentity', serviceAccountEmail: 'id' } },
      'iam.gke.io/gcp-service-account',
      undefined,
    ],
  ] as const)('binds the ServiceAccount to the workload identity of %j', ([target, annotation, label]) => {
    const { env, files, account, template } = podOf({ target });
    expect([env.SLUICE_BACKUP_POD_IDENTITY, files]).toEqual(['true', ['store:ca.crt', 'key:encryption-key']]);
    expect(account?.metadata.annotations).toEqual({ [annotation]: 'id' });
    expect(template?.metadata?.labels?.['azure.workload.identity/use']).toBe(label);
  });
});

describe('backup problems', () => {
  const book = bookWith({ backup });
  const set = createdSet(observedWith(book), 'spot-backup');
  const reporting = (annotations: Record<string, string>, from = book) =>
    planned(observedWith(from, { backup: { ...noBackup.backup, statefulSet: set, lease: leaseWith(annotations) } }));

  it('credentials refused at start: TargetUnavailable and one Warning event', () => {
    const refused = { [backupKeys.state]: 'SLUICE_BACKUP_UNAVAILABLE', [backupKeys.sentence]: 'InvalidAccessKeyId' };
    const { events, status } = reporting(refused);
    expect(events).toEqual([
      {
        type: 'Warning',
        reason: 'TargetUnavailable',
        action: 'Backup',
        note: 'SLUICE_BACKUP_UNAVAILABLE: InvalidAccessKeyId',
      },
    ]);
    expect(reporting(refused, { ...book, ...(status && { status }) }).events).toEqual([]);
  });

  it.for([
    ['BackupsLost', { lostAtMs: 1_000, damagedObjects: ['log-1-2'] }, 'Damaged objects: log-1-2'],
    ['KeyMissing', { missingKeys: ['ab12'] }, 'spec.backup.previousKeys'],
  ] as const)('%s is a condition and a Warning event', ([reason, report, text]) => {
    const { condition, events } = reporting(backupReport.write({ state: 'ok', ...report }));
    expect(condition('BackupsIntact')).toMatchObject({
      status: 'False',
      reason,
      message: expect.stringContaining(text),
    });
    expect(events).toContainEqual(expect.objectContaining({ type: 'Warning', reason }));
  });

  it('a failed verification is reported even while commands are archived', () => {
    const { condition } = reporting({
      [backupKeys.state]: 'ok',
      [backupKeys.restoredAt]: '2026-12-24T09:00:01Z',
      [backupKeys.verifyState]: 'SLUICE_BACKUP_DAMAGED',
    });
    expect(condition('BackupVerified')).toMatchObject({ status: 'False', reason: 'VerificationFails' });
  });

  it('the restorable range is in the status, unless the report is malformed', () => {
    const range = {
      fromSequence: 1,
      fromTime: '2026-02-01T00:00:00Z',
      toSequence: 9,
      toTime: '2026-02-03T00:00:00Z',
      gaps: 0,
    };
    const statusFor = (value: unknown) =>
      reporting({ [backupKeys.state]: 'ok', [backupKeys.uid]: 'uid-spot', [backupKeys.range]: JSON.stringify(value) })
        .status?.backup;
    expect(statusFor(range)).toEqual({
      uid: 'uid-spot',
      firstSequence: '1',
      firstTime: range.fromTime,
      lastSequence: '9',
      lastTime: range.toTime,
      gaps: 0,
    });
    for (const wrong of [7, { ...range, toTime: '2026-02-30T00:00:00Z' }, { ...range, toSequence: -1 }]) {
      expect(statusFor(wrong)).toBeUndefined();
    }
  });

  it('a failing backup pod is replaced when the spec is corrected', () => {
    const deleted = (revision: string, ready: string, observedGeneration = 1) => {
      const pod: Pod = {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: {
          name: 'spot-backup-0',
          labels: { 'controller-revision-hash': revision },
          ownerReferences: [controllerReference(set)],
        },
        status: { conditions: [{ type: 'Ready', status: ready }] },
      };
      const statefulSet = { ...set, status: { replicas: 1, updateRevision: 'new', observedGeneration } };
      return planned(observedWith(book, { backup: { ...noBackup.backup, statefulSet, pod } })).delete.length;
    };
    expect([deleted('old', 'False'), deleted('old', 'True'), deleted('new', 'False')]).toEqual([1, 0, 0]);
    // An outdated status may name an earlier revision than the pod has.
    expect(deleted('old', 'False', 0)).toBe(0);
  });
});
