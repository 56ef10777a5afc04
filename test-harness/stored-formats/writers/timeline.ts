import { dataLossKeys } from '@sluice/contract';
import { createLogger } from '@sluice/runtime/telemetry';
import type * as TimelineFiles from '../../../workloads/order-book/log/timeline-file.ts';
import type * as VolumeFiles from '../../../workloads/order-book/members/volume-file.ts';
import type * as LeaseTimelines from '../../../workloads/order-book/service/lease-timeline.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';

const BOOK = 'workloads/order-book';
export const TIMELINE = 12;

/** Writes the timeline file of a member that has read an accepted data loss from the leader Lease. */
export async function writeTimeline(tree: SourceTree, directory: string): Promise<Files> {
  const { timelineFile } = await tree.load<typeof TimelineFiles>(`${BOOK}/log/timeline-file.ts`);
  const { VolumeFile } = await tree.load<typeof VolumeFiles>(`${BOOK}/members/volume-file.ts`);
  const { followLeaseTimeline } = await tree.load<typeof LeaseTimelines>(`${BOOK}/service/lease-timeline.ts`);
  const file = new VolumeFile(timelineFile(directory));
  // `onLeaderLease` does not wait for its write.
  let written = Promise.resolve();
  const set = (text: string | undefined): Promise<void> => {
    written = file.set(text);
    return written;
  };
  const { onLeaderLease } = followLeaseTimeline({ text: undefined, set }, createLogger('fixture', 'silent'));
  const metadata = { name: 'spot-leader', annotations: { [dataLossKeys.acceptedTimeline]: `${TIMELINE}` } };
  onLeaderLease({ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata });
  await written;
  return readDirectory(directory);
}
