import { leaderReport } from '@sluice/contract';
import type { Explanation } from '../../framework/checks.ts';
import type { Model } from '../assess.ts';
import { claimName } from '../spec/names.ts';
import type { Phase } from './state.ts';

/** VolumeFull: the leader rejects orders until its volume has free space. */
export function detectVolumeFull({ leader, lease }: Model): Phase | undefined {
  return leader !== undefined && leaderReport.read(lease).isVolumeFull ? { phase: 'VolumeFull', leader } : undefined;
}

export function explainVolumeFull(leader: string): Explanation {
  const message = `SLUICE_DISK_FULL: ${leader} rejects orders, because its volume ${claimName(leader)} is full. Increase spec.storage.size.`;
  return { reason: 'VolumeFull', message };
}
