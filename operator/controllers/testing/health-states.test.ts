import { beforeAll, expect, test } from 'vitest';
import { type HealthStates, recordHealthStates } from './health-states.ts';

// hack/build/chart/gitops-health.integration.test.ts passes the same states to kstatus and to the health checks.

let states: HealthStates;
beforeAll(async () => {
  states = await recordHealthStates();
});

test.for(['AppDeployment', 'SequenceCounter', 'OrderBook', 'Backup'])(
  'a new %s has observedGeneration 0 until the operator writes its status',
  (kind) => expect(states.get(`${kind}: just created`)?.status).toEqual({ observedGeneration: 0 }),
);

test.for([
  ['SequenceCounter: ready', 'AllReplicasReady', []],
  ['SequenceCounter: unknown version', 'UnknownVersion', ['Stalled']],
  ['SequenceCounter: scaled to zero', 'ScaledToZero', []],
  ['SequenceCounter: bad image', 'Progressing', ['Reconciling']],
  ['SequenceCounter: damaged ledger', 'LedgerUnreadable', ['Stalled']],
  ['OrderBook: ready', 'LeaderServes', []],
  ['OrderBook: unknown version', 'UnknownVersion', ['Stalled']],
  ['OrderBook: fixed', 'LeaderServes', []],
  ['OrderBook: standby', 'Standby', []],
  ['OrderBook: hibernated', 'Hibernated', []],
  ['OrderBook: bad image', 'Progressing', ['Reconciling']],
  ['OrderBook: name taken', 'NameTaken', ['Stalled']],
  ['Backup: order book not applied yet', 'OrderBookNotFound', ['Reconciling']],
  ['Backup: in progress', 'InProgress', ['Reconciling']],
  ['Backup: target unavailable', 'BackupFails', ['Stalled']],
  ['Backup: completed', 'Completed', []],
  ['Backup: expired', 'Expired', []],
] as const)('%s has the Ready reason %s and the kstatus conditions %j', ([name, reason, types]) => {
  const conditions = states.get(name)?.status?.conditions ?? [];
  const ready = conditions.find(({ type }) => type === 'Ready');
  expect(ready?.reason).toBe(reason);
  expect(conditions.filter(({ type }) => type === 'Reconciling' || type === 'Stalled')).toMatchObject(
    types.map((type) => ({ type, status: 'True', reason, message: ready?.message })),
  );
});
