import { createLogger } from '@sluice/runtime/telemetry';
import { expect, test } from 'vitest';
import { TIMELINE_FORMAT, timelineFile } from '../../workloads/order-book/log/timeline-file.ts';
import { VolumeFile } from '../../workloads/order-book/members/volume-file.ts';
import { followLeaseTimeline } from '../../workloads/order-book/service/lease-timeline.ts';
import { fixturesOf } from './catalog.ts';
import { type Files, readFixture } from './fixture-file.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';
import { TIMELINE } from './writers/timeline.ts';

async function timelineIn(files: Files): Promise<number> {
  const file = new VolumeFile(timelineFile(await temporaryDirectory(files)));
  return followLeaseTimeline(file, createLogger('test', 'silent')).leaseTimeline();
}

const fileWith = (text: string): Files => new Map([['timeline', Buffer.from(text)]]);

test.for(fixturesOf('timeline'))('$name has its timeline', async ({ name }) => {
  expect(await timelineIn(readFixture(name).files)).toBe(TIMELINE);
});

test('a directory without the file is on the first timeline', async () => {
  expect(await timelineIn(new Map())).toBe(1);
});

test('the timeline of a restored book may exceed 32 bits', async () => {
  expect(await timelineIn(fileWith('4294967296'))).toBe(2 ** 32);
});

test('a later version is refused', async () => {
  const files = fileWith(JSON.stringify({ formatVersion: TIMELINE_FORMAT + 1, timeline: 2 }));
  await expect(timelineIn(files)).rejects.toMatchObject({ code: 'SLUICE_LATER_VERSION' });
});

test.for(['', '\0\0', '0', '-2', '2.5', '0x10', '2 3', '{}', '9'.repeat(20)])(
  '%j is refused as damaged',
  async (text) => {
    await expect(timelineIn(fileWith(text))).rejects.toMatchObject({ code: 'SLUICE_TIMELINE_DAMAGED' });
  },
);
