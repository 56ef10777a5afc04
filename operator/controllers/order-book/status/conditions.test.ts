import { FAULTS_KEY, reportKeys } from '@sluice/contract';
import type { Pod } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { bookWith, leaseWith, observedWith, planned } from '../testing/plans.ts';
import { specOf, World } from '../testing/world.ts';

test('a full volume sets Ready=False and emits a Warning event, until the leader accepts orders again', () => {
  const world = new World();
  const ready = () => world.book?.status?.conditions?.find(({ type }) => type === 'Ready');
  const run = () => {
    world.controlStatefulSet();
    world.runPod();
    world.reconcile();
  };
  world.create(specOf());
  for (let round = 0; round < 4; round++) run();
  expect(ready()?.status).toBe('True');

  Object.assign(world.lease?.metadata.annotations ?? {}, { [reportKeys.volumeFull]: 'true' });
  expect(world.reconcile()?.events).toMatchObject([{ type: 'Warning', reason: 'VolumeFull' }]);
  expect(ready()).toMatchObject({ status: 'False', message: expect.stringContaining('data-spot-0 is full') });

  run();
  expect(ready()?.status).toBe('True');
});

test('Degraded quotes the persistent errors of existing pods, with one Warning event, while they last', () => {
  const faults = { [FAULTS_KEY]: 'SLUICE_KEYS_UNAVAILABLE: No keys.' };
  const members = ['spot-0', 'spot-1', 'spot-2'].map((name) => leaseWith(faults, name));
  const pods = ['spot-0', 'spot-1'].map((name) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name } }) as Pod);
  const book = bookWith({ replicas: 3 });
  const first = planned(observedWith(book, { members, pods }));
  expect(first.condition('Degraded')?.message).toBe('spot-0, spot-1: SLUICE_KEYS_UNAVAILABLE: No keys.');
  const warnings = ({ events = [] }: typeof first) => events.filter(({ reason }) => reason === 'PersistentError');
  expect(warnings(first)).toMatchObject([{ type: 'Warning' }]);
  const stored = { ...book, status: { ...first.status } };
  expect(warnings(planned(observedWith(stored, { members, pods })))).toEqual([]);
  expect(planned(observedWith(stored, { pods })).condition('Degraded')).toBeUndefined();
});
