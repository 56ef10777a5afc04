import { expect, test } from 'vitest';
import { play } from '../testing/sites/play.ts';
import type { Script } from '../testing/sites/script.ts';

test.for<Script & { name: string }>([
  {
    name: 'are replaced while the backup target is unreachable',
    setup: { replicas: 3, storageClass: 'fixed', publishes: false, operatorDelayMs: 2_000 },
    steps: [
      { at: 'primary', action: 'restore the volumes from snapshots', amount: 0.12, waitS: 4 },
      { at: 'primary', action: 'cut off the backup target, and promote', amount: 0.72, waitS: 0 },
      { at: 'primary', action: 'mistype the size', waitS: 30 },
    ],
  },
  {
    name: 'were taken before the first check of a restored book',
    setup: { replicas: 1, storageClass: 'offline', publishes: false, operatorDelayMs: 2_000 },
    steps: [
      { at: 'standby', action: 'create the standby', waitS: 12 },
      { at: 'primary', action: 'expand the volumes', amount: 0.18, waitS: 7 },
      { at: 'primary', action: 'mistype the size', waitS: 4 },
      { at: 'primary', action: 'restore in place', amount: 0.67, waitS: 50 },
      { at: 'primary', action: 'restore the volumes from snapshots', amount: 0.12, waitS: 30 },
    ],
  },
  {
    name: 'predate a recreation whose ownership record is lost',
    setup: { replicas: 1, storageClass: 'standard', publishes: false, operatorDelayMs: 2_000, hasBalances: true },
    steps: [
      { at: 'primary', action: 'delete and reapply', waitS: 7 },
      { at: 'primary', action: 'restore the volumes from snapshots', amount: 0.49, waitS: 2 },
      { at: 'standby', action: 'delete the ownership record', waitS: 4 },
    ],
  },
])('volumes from old snapshots repeat no ID if they $name', async (script) => {
  const { record } = await play(script);
  expect(record.failure, record.trace.join('\n')).toBeUndefined();
});
