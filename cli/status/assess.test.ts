import { conditionReasons } from '@sluice/api';
import { type Pod, rfc3339 } from '@sluice/runtime';
import { beforeAll, describe, expect, test } from 'vitest';
import { type HealthStates, recordHealthStates } from '../../operator/controllers/testing/health-states.ts';
import { type Json, mergePatch } from '../../operator/runtime/testing/model/json.ts';
import { fleetTable } from '../fleet/fleet-table.ts';
import { type Assessment, assess, hasProblem } from './assess.ts';
import { adviceByReason } from './checks/next-steps.ts';
import { isProblem } from './finding.ts';
import type { Observed } from './observed.ts';
import { renderAssessments } from './render.ts';

const nowMs = Date.parse('2026-06-01T12:00:00Z');
const ago = (minutes: number): string => rfc3339(nowMs - minutes * 60_000);

let states: HealthStates;
beforeAll(async () => {
  states = await recordHealthStates();
});

/** Assesses a resource as the real controllers left it, changed by `patch`. */
function assessState(situation: string, patch: object = {}, more: object = {}): Assessment {
  const resource = mergePatch(states.get(situation) as unknown as Json, patch as Json);
  return assess({ resource, events: [], claims: [], nodes: [], nowMs, ...more } as unknown as Observed);
}

/** Returns the state and the reasons, with those of notices in parentheses. */
function verdict({ state, findings }: Assessment): string {
  return [state, ...findings.map((finding) => (isProblem(finding) ? finding.reason : `(${finding.reason})`))].join(' ');
}

function condition(type: string, status: string, reason?: string, message = 'Details.'): object {
  return { type, status, reason, message, lastTransitionTime: ago(5) };
}

function member(ordinal: number, status: object = {}, metadata: object = {}): Pod {
  const name = `spot-${ordinal}`;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'shop', uid: name, creationTimestamp: ago(90), ...metadata },
    spec: {
      nodeName: `node-${ordinal}`,
      containers: [{ name: 'book', resources: { limits: { memory: '1Gi' } } }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: `data-${name}` } }],
    },
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }], ...status },
  };
}

function unready(container: object, phase = 'Running'): object {
  const containerStatuses = [{ name: 'book', image: 'book:1', ready: false, restartCount: 4, ...container }];
  return { phase, conditions: [condition('Ready', 'False')], containerStatuses };
}

const waiting = (reason: string, message?: string) => unready({ state: { waiting: { reason, message } } }, 'Pending');
const crashing = (terminated: object) =>
  unready({ state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState: { terminated } });
const unscheduled = (message: string) => ({
  phase: 'Pending',
  conditions: [condition('PodScheduled', 'False', 'Unschedulable', message)],
});
const abandoned = (reason?: string) => ({
  conditions: [condition('Ready', 'False', reason), condition('ContainersReady', 'True')],
});
const warned = (reason: string, message: string, uid = 'spot-2') => ({
  events: [{ reason, message, involvedObject: { uid } }],
});
const node = (status: string) => ({
  nodes: [{ metadata: { name: 'node-2' }, status: { conditions: [condition('Ready', status)] } }],
});
const pendingClaim = {
  claims: [{ metadata: { name: 'data-spot-2' }, spec: { storageClassName: 'fast' }, status: { phase: 'Pending' } }],
};
const probing = unready({ state: { running: { startedAt: ago(5) } } });

function assessBook(pods: readonly Pod[], more: object = {}, replicas = 3): Assessment {
  const status = { conditions: [condition('Ready', 'False', 'Progressing')], readyReplicas: 0 };
  return assessState(
    'OrderBook: ready',
    { metadata: { namespace: 'shop' }, spec: { replicas }, status },
    { pods, ...more },
  );
}

describe('conditions', () => {
  test.for([
    ['AppDeployment: just created', 'Unknown NotReconciled'],
    ['AppDeployment: ready', 'Ready'],
    ['AppDeployment: canary awaits promotion', 'Progressing (StepInProgress)'],
    ['AppDeployment: paused canary', 'Progressing (Paused)'],
    ['AppDeployment: bad image after the deadline', 'Degraded ProgressDeadlineExceeded'],
    ['SequenceCounter: ready', 'Ready'],
    ['SequenceCounter: scaled to zero', 'Ready'],
    ['SequenceCounter: unknown version', 'Degraded UnknownVersion'],
    ['SequenceCounter: damaged ledger', 'Unavailable LedgerUnreadable'],
    ['OrderBook: ready', 'Ready'],
    ['OrderBook: standby', 'Standby (Standby)'],
    ['OrderBook: hibernated', 'Hibernated (Hibernated)'],
    ['OrderBook: name taken', 'Unavailable NameTaken'],
    ['Backup: in progress', 'Progressing (InProgress)'],
    ['Backup: target unavailable', 'Degraded BackupFails'],
    ['Backup: completed', 'Ready'],
    ['Backup: expired', 'Expired (Expired)'],
  ] as const)('%s is %s', ([situation, expected]) => expect(verdict(assessState(situation))).toBe(expected));

  test('a demoted order book is not Ready, although its pods are', () => {
    const status = { conditions: [condition('Ready', 'False', 'Demoted')] };
    expect(verdict(assessState('OrderBook: ready', { status }))).toBe('Demoted (Demoted)');
  });

  test('every failure of backups or publishing is a problem with a next step, even during hibernation', () => {
    const sections = conditionReasons.filter(({ type }) => ['BackedUp', 'BackupVerified', 'Published'].includes(type));
    for (const ready of [condition('Ready', 'True', 'LeaderServes'), condition('Ready', 'False', 'Hibernated')]) {
      for (const { type, reasons } of sections) {
        for (const [reason] of [...reasons.filter(([, status]) => status === 'False'), ['FromANewerOperator']]) {
          const { findings } = assessState('OrderBook: ready', {
            status: { conditions: [ready, condition(type, 'False', reason)] },
          });
          expect(findings[0]).toMatchObject({ severity: 'problem', reason, nextStep: expect.stringMatching(/\.$/) });
        }
      }
    }
  });

  test('a book whose volume is full is unavailable although its pod is ready', () => {
    const status = { conditions: [condition('Ready', 'False', 'VolumeFull')] };
    expect(verdict(assessState('OrderBook: ready', { status }))).toBe('Unavailable VolumeFull');
  });

  test('next steps exist only for reasons that the operator reports', () => {
    const known = conditionReasons.flatMap(({ reasons }) => reasons.map(([reason]) => reason));
    expect([...adviceByReason.keys()].filter((reason) => !known.includes(reason))).toEqual([]);
  });
});

describe('pods', () => {
  test.for<[string, string, object, object?]>([
    ['CrashLoopBackOff', 'code 2 (restarts: 4): bad flag', crashing({ exitCode: 2, message: 'start\nbad flag\n' })],
    ['CrashLoopBackOff', 'code 0', crashing({ exitCode: 0 })],
    [
      'CrashLoopBackOff',
      'Liveness probe failed',
      crashing({ exitCode: 137 }),
      warned('Unhealthy', 'Liveness probe failed'),
    ],
    ['OOMKilled', 'limit: 1Gi', crashing({ exitCode: 137, reason: 'OOMKilled' })],
    [
      'ImagePullBackOff',
      'unauthorized',
      waiting('ImagePullBackOff'),
      warned('Failed', 'Failed to pull image: unauthorized'),
    ],
    ['SecretMissing', '"db"', waiting('CreateContainerConfigError', 'secret "db" not found')],
    ['SecretMissing', 'key url', waiting('CreateContainerConfigError', "couldn't find key url in Secret shop/db")],
    ['ConfigMapMissing', '"a"', waiting('ContainerCreating'), warned('FailedMount', 'configmap "a" not found')],
    [
      'FailedAttachVolume',
      'Multi-Attach',
      waiting('ContainerCreating'),
      warned('FailedAttachVolume', 'Multi-Attach error'),
    ],
    ['Unschedulable', 'Insufficient cpu', unscheduled('3 Insufficient cpu'), pendingClaim],
    [
      'ClaimMissing',
      'PersistentVolumeClaim bakups, which does not exist',
      unscheduled('0/4 nodes are available: persistentvolumeclaim "bakups" not found. not found'),
    ],
    [
      'VolumePending',
      'StorageClass: fast',
      unscheduled('pod has unbound immediate PersistentVolumeClaims'),
      pendingClaim,
    ],
    ['NodeUnreachable', 'node-2 of pod spot-2 is unreachable', abandoned(), node('Unknown')],
    ['NodeUnreachable', 'node-2 of pod spot-2 appears to be', abandoned()],
  ])('%s: %s', ([reason, text, status, more]) => {
    const assessment = assessBook([member(0), member(1), member(2, status)], more);
    expect(verdict(assessment)).toBe(`Degraded ${reason} QuorumAtRisk`);
    expect(assessment.findings[0]?.message).toContain(text);
  });

  test.for<[string, Pod, object?]>([
    [
      'an event of an earlier pod with the same name',
      member(2, waiting('ContainerCreating')),
      warned('FailedMount', 'x', 'old'),
    ],
    ['a readiness gate', member(2, abandoned('ReadinessGatesNotReady'))],
    ['a node that has recovered', member(2, abandoned()), node('True')],
    [
      'a probe during startup',
      member(2, unready({ state: { running: { startedAt: ago(0.1) } } })),
      warned('Unhealthy', 'x'),
    ],
    ['a long restore', member(2, { ...probing, phase: 'Pending' })],
    ['the exit of a terminating pod', member(2, crashing({ exitCode: 143 }), { deletionTimestamp: ago(0) })],
  ])('%s is not a cause', ([, pod, more]) => {
    expect(verdict(assessBook([member(0), member(1), pod], more))).toBe('Degraded QuorumAtRisk');
  });

  test.for([
    [1, 'Ready (OOMKilled)'],
    [60, 'Ready'],
  ] as const)('%i minutes after a recovered crash: %s', ([minutes, expected]) => {
    const lastState = { terminated: { exitCode: 137, reason: 'OOMKilled', finishedAt: ago(minutes) } };
    const pod = member(0, { containerStatuses: [{ name: 'book', ready: true, state: { running: {} }, lastState }] });
    expect(verdict(assessState('OrderBook: ready', {}, { pods: [pod] }))).toBe(expected);
  });

  test('a quorum counts members without a pod, and explains failing probes', () => {
    expect(verdict(assessBook([member(0, probing)]))).toBe('Unavailable NoQuorum ProbeFailing');
    expect(
      verdict(
        assessBook(
          [0, 1, 2, 3].map((ordinal) => member(ordinal)),
          {},
          5,
        ),
      ),
    ).toBe('Progressing Progressing');
  });

  test('pods with the same cause share a finding, which offers a rollback during a rollout', () => {
    const failing = [2, 3, 4, 5, 6, 7].map((ordinal) => member(ordinal, waiting('ErrImagePull')));
    const { findings } = assessState('AppDeployment: bad image', {}, { pods: [member(0), member(1), ...failing] });
    expect(findings).toMatchObject([
      {
        message: expect.stringContaining('spot-5 and 2 more'),
        commands: [expect.stringContaining('rollout undo shop')],
      },
    ]);
  });

  test('a quota that rejects the pods of a counter is named', () => {
    const events = [
      { reason: 'FailedCreate', message: 'exceeded quota', involvedObject: { kind: 'StatefulSet', name: 'invoices' } },
    ];
    expect(verdict(assessState('SequenceCounter: ready', {}, { pods: [], events }))).toBe('Unavailable PodRejected');
  });
});

describe('a start', () => {
  const unbound = unscheduled('0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims.');
  const claim = (phase: string, minutes: number) => ({
    metadata: { name: 'data-spot-0', uid: 'claim', creationTimestamp: ago(minutes) },
    status: { phase },
  });

  function assessStart(minutes: number, podStatus: object, phase = 'Pending', more: object = {}): Assessment {
    const metadata = { creationTimestamp: ago(minutes) };
    const status = { conditions: [condition('Ready', 'False', 'Unschedulable')], readyReplicas: 0 };
    const pods = [member(0, podStatus, metadata)];
    return assessState('OrderBook: ready', { metadata, status }, { pods, claims: [claim(phase, minutes)], ...more });
  }

  test.for(['AppDeployment', 'SequenceCounter', 'OrderBook'])('a new %s is starting', (kind) => {
    const assessment = assessState(`${kind}: just created`, { metadata: { creationTimestamp: ago(0.1) } });
    expect(verdict(assessment)).toBe('Starting (Starting)');
    expect(fleetTable([assessment], false)).toMatch(/0 with problems.* starting$/s);
  });

  test.for<[string, object, string]>([
    ['is being provisioned', unbound, 'Pending'],
    ['has just been bound', unbound, 'Bound'],
    ['is not known to the scheduler yet', unscheduled('persistentvolumeclaim "data-spot-0" not found'), 'Pending'],
  ])('a new book whose volume %s is starting', ([, status, phase]) => {
    expect(verdict(assessStart(0.1, status, phase))).toBe('Starting (Starting) (WaitingForVolume)');
  });

  test('a failure is reported at once, and a slow start after a minute', () => {
    const failed = warned('ProvisioningFailed', 'storageclass "fast" not found', 'claim');
    expect(verdict(assessStart(0.1, unbound, 'Pending', failed))).toMatch(/^Unavailable VolumePending/);
    expect(verdict(assessStart(0.1, unscheduled('Insufficient cpu')))).toMatch(/^Unavailable Unschedulable/);
    expect(verdict(assessStart(0.1, waiting('ErrImagePull'), 'Bound'))).toMatch(/^Unavailable ImagePullBackOff/);
    expect(verdict(assessStart(1.1, unbound))).toMatch(/^Unavailable VolumePending/);
  });
});

describe('risks', () => {
  test.for([
    ['101', false, 'Ready'],
    ['100', false, 'Degraded CounterNearlyExhausted'],
    ['0', false, 'Degraded CounterExhausted'],
    ['0', true, 'Ready'],
  ] as const)('%s of 1000 numbers left with cycle %s: %s', ([remaining, cycle, expected]) => {
    const spec = { counters: [{ name: 'a', start: 1, step: 2, max: 2_000, cycle }] };
    expect(
      verdict(assessState('SequenceCounter: ready', { spec, status: { counters: [{ name: 'a', remaining }] } })),
    ).toBe(expected);
  });

  test.for([
    [30, 90, 'Ready'],
    [5, 90, 'Degraded CertificateExpiring'],
    [0.5, 1, 'Ready (CertificateExpiring)'],
    [-1, 90, 'Degraded CertificateExpired'],
  ] as const)('a certificate with %d of %d days left: %s', ([left, lifetime, expected]) => {
    const notAfterMs = nowMs + left * 86_400_000;
    const certificate = { secret: 'tls', state: 'parsed', notAfterMs, notBeforeMs: notAfterMs - lifetime * 86_400_000 };
    expect(verdict(assessState('OrderBook: ready', {}, { certificate }))).toBe(expected);
  });

  const snapshot = (schedule: string) => ({ spec: { backup: { schedule } }, status: { lastBackupTime: ago(300) } });
  test.for([
    ['OrderBook: ready', 'Degraded VolumeFilling', { status: { members: [{ name: 'spot-0', diskUsed: 85 }] } }],
    ['OrderBook: ready', 'Degraded BackupStale', snapshot('0 * * * *')],
    ['OrderBook: ready', 'Ready', snapshot('0 7 * * *')],
    ['OrderBook: hibernated', 'Hibernated (Hibernated)', snapshot('0 * * * *')],
    [
      'AppDeployment: ready',
      'Ready (ConnectionsSevered)',
      { status: { lastRollout: { connections: { severedByDeadline: 3 } } } },
    ],
  ] as const)('%s is %s with %j', ([situation, expected, patch]) =>
    expect(verdict(assessState(situation, patch))).toBe(expected),
  );
});

describe('a stale status', () => {
  const operator = (readyReplicas: number, renewTime: string) => ({
    deployment: {
      metadata: {},
      spec: { template: { spec: { containers: [{ args: ['--leader-elect'] }] } } },
      status: { readyReplicas },
    },
    lease: { spec: { renewTime } },
  });
  const edited = (minutes: number) => ({ metadata: { generation: 9, managedFields: [{ time: ago(minutes) }] } });

  test.for([
    ['no ready operator', 'Unknown OperatorDown', {}, { operators: [operator(0, ago(0))] }],
    ['no leading operator', 'Unknown OperatorDown', {}, { operators: [operator(2, ago(5))] }],
    ['one working installation', 'Ready', {}, { operators: [operator(0, ago(5)), operator(2, ago(0))] }],
    ['a new edit', 'Progressing (NotReconciled)', edited(0), {}],
    ['an ignored edit', 'Unknown NotReconciled', edited(5), {}],
    [
      'an unreported crash',
      'Unavailable CrashLoopBackOff StatusStale',
      {},
      { pods: [member(0, crashing({ exitCode: 1 }))] },
    ],
    ['an unreported loss of all pods', 'Unavailable TooFewReady', {}, { pods: [] }],
  ] as const)('%s: %s', ([, expected, patch, more]) =>
    expect(verdict(assessState('OrderBook: ready', patch, more))).toBe(expected),
  );
});

test('status and fleet show the same causes', () => {
  const failing = assessBook([member(0), member(1), member(2, crashing({ exitCode: 137, reason: 'OOMKilled' }))]);
  const items = [failing, assessState('SequenceCounter: ready', { spec: { version: '1.1.0' } })];
  expect(items.map(hasProblem)).toEqual([true, false]);
  expect(renderAssessments({ items: [failing], notChecked: ['nodes (forbidden)'] }, nowMs)).toMatchInlineSnapshot(`
    "OrderBook shop/spot: Degraded

    Problem: OOMKilled
      Container book of pod spot-2 ran out of memory (limit: 1Gi, restarts: 4).
      Next step: Raise the memory request and limit of the container in the spec.

    Problem: QuorumAtRisk
      2 of 3 voting members are ready (not ready: spot-2). One more failure loses the quorum.
      Next step: Do not restart or drain another member until all are ready.
        kubectl sluice book members spot -n shop

    Version:          1.0.0
    Ready pods:       2 of 3
    Leader:           spot-0 (epoch 1)
    Sequence:         0
    Replication lag:  0

    POD     STATUS            RESTARTS  AGE    NODE    ROLE
    spot-2  CrashLoopBackOff  4         1h30m  node-2  -
    spot-0  Ready             0         1h30m  node-0  Leader
    spot-1  Ready             0         1h30m  node-1  -

    Not checked: nodes (forbidden)"
  `);
  expect(fleetTable(items, false)).toMatchInlineSnapshot(`
    "2 resources in 1 namespaces, 1 with problems

    NAMESPACE  RESOURCE       VERSION        STATE
    shop       ob/spot        1.0.0          OOMKilled: Container book of pod spot-2 ran out of memory (limit: 1Gi, restarts: 4). (also QuorumAtRisk)
    shop       seqc/invoices  1.0.0 → 1.1.0  ready"
  `);
  expect(fleetTable(items, true)).not.toContain('invoices');
});
