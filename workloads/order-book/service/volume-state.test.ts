import { setImmediate } from 'node:timers/promises';
import { CodedError } from '@sluice/kit';
import { expect, test } from 'vitest';
import { errors } from '../errors.ts';
import { VolumeState } from './volume-state.ts';

const diskFull = new CodedError(errors.diskFull, 'Full.');

test('the volume stays full if a small write succeeds after a larger one has failed', () => {
  const volume = new VolumeState('data', () => new Promise(() => undefined));
  volume.rejected(new CodedError(errors.overloaded, 'Busy.'));
  expect(volume.isFull()).toBe(false);
  volume.rejected(diskFull);
  volume.committed(100);
  expect(volume.isFull()).toBe(true);
  volume.committed(1 << 20);
  expect(volume.isFull()).toBe(false);
});

test('free space alone does not end the state, because a quota can be exhausted, but its growth does', async () => {
  const usage = { bavail: 5_000, bsize: 4_096 };
  const volume = new VolumeState('data', async () => usage);
  volume.rejected(diskFull);
  for (let report = 0; report < 3; report++) {
    await setImmediate();
    expect(volume.isFull()).toBe(true);
  }
  usage.bavail += 256;
  await expect.poll(() => volume.isFull()).toBe(false);
});
