import { fenceKeys, parseFenceCheck } from '@sluice/contract';
import { expect, test } from 'vitest';
import { BackupRig } from '../testing/backup-rig.ts';
import { FenceWatch } from './fence-watch.ts';

test('the fence of an earlier history of the data stops the order book', async () => {
  const rig = new BackupRig();
  const watch = new FenceWatch(rig.archive(), rig.clock);
  const lineage = ['ns/spot/uid-0', '../outside'];
  expect(watch.annotations()).toEqual({});
  await watch.check({ lineage, checkRequests: ['first'] });
  expect(watch.annotations()[fenceKeys.isPresent]).toBe('false');
  const earlier = rig.archive().other('ns/spot/uid-0');
  await earlier.fence.acquire('standby');
  await watch.check({ lineage, checkRequests: ['second'] });
  const annotations = watch.annotations();
  expect(annotations).toMatchObject({ [fenceKeys.isPresent]: 'true', [fenceKeys.location]: earlier.description });
  expect(parseFenceCheck(annotations[fenceKeys.check])).toMatchObject({
    folders: ['ns/spot/uid-0', 'ns/spot/uid-1'],
    requests: ['second'],
  });
});
