import { reportKeys } from '@sluice/contract';
import { expect, test } from 'vitest';
import { specOf, World } from './testing/world.ts';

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
