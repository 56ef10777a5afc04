import { currentTimeline } from '@sluice/contract';
import type { Lease } from '@sluice/runtime/kube';
import type { Logger } from '@sluice/runtime/telemetry';
import type { StoredText } from '../members/volume-file.ts';

/** Follows the timeline number in the leader Lease. `file` keeps it for a restart while the API server is unavailable. */
export function followLeaseTimeline(file: StoredText, log: Logger) {
  return {
    leaseTimeline: (): number => Number(file.text ?? 1),
    onLeaderLease: ({ metadata }: Lease): void => {
      const timeline = currentTimeline(metadata.annotations);
      file.set(timeline === 1 ? undefined : `${timeline}`).catch((error: unknown) => {
        log.warn({ err: error }, 'cannot record the timeline on the volume; retrying');
      });
    },
  };
}
