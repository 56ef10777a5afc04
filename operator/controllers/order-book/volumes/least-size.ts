import { leaderReport } from '@sluice/contract';
import type { Observed } from '../observed.ts';
import { quantityBytes } from '../quantity.ts';
import { capacityBytes, MEBIBYTE, requestedBytes } from './claim-state.ts';
import { claimOfPod, claimsInUse, LEAST_SIZE_ANNOTATION } from './claims.ts';

type Input = Pick<Observed, 'book' | 'claims' | 'lease' | 'statefulSet'>;

/**
 * Returns the size that a new volume needs for the data of the existing ones, if that exceeds the spec, for example after
 * a claim was expanded by hand. The StatefulSet records it, because the claims may be gone when it is needed.
 */
export function leastSize(input: Input): string | undefined {
  // A larger capacity is the driver's rounding, and a larger request has not been granted.
  const granted = claimsInUse(input).map((claim) => Math.min(requestedBytes(claim), capacityBytes(claim)));
  const recorded = quantityBytes(input.statefulSet?.metadata.annotations?.[LEAST_SIZE_ANNOTATION] ?? '') ?? 0;
  const bytes = Math.max(recorded, overflowedBytes(input), ...granted);
  return bytes > (quantityBytes(input.book.spec.storage.size) ?? 0) ? `${Math.ceil(bytes / MEBIBYTE)}Mi` : undefined;
}

/** Returns the capacity of the leader's volume if its data exceeds the request. A larger filesystem is a shared one. */
function overflowedBytes({ claims, lease }: Input): number {
  const claim = claimOfPod(claims, lease?.spec?.holderIdentity ?? '');
  const { volumeBytes = 0, diskUsed = 0 } = leaderReport.read(lease);
  if (claim === undefined || volumeBytes > 1.1 * capacityBytes(claim)) return 0;
  return (volumeBytes * diskUsed) / 100 > requestedBytes(claim) ? capacityBytes(claim) : 0;
}
