import { dataLossKeys } from '@sluice/contract';
import { createLogger } from '@sluice/runtime/telemetry';
import { timelineFile } from '../../../workloads/order-book/log/timeline-file.ts';
import { VolumeFile } from '../../../workloads/order-book/members/volume-file.ts';
import { followLeaseTimeline } from '../../../workloads/order-book/service/lease-timeline.ts';
import { type Files, readDirectory } from '../fixture-file.ts';

export const TIMELINE = 12;

/** Writes the timeline file of a member that has read an accepted data loss from the leader Lease. */
export async function writeTimeline(directory: string): Promise<Files> {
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
