import { memberReport } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import type { Explanation } from '../../framework/checks.ts';
import type { Observed } from '../observed.ts';
import { claimName, leaseName } from '../spec/names.ts';
import { named } from './pods.ts';

/** Whether the member has found that its volume holds another log than that of its order book. */
export function hasForeignLog(member: Lease): boolean {
  return memberReport.read(member).hasForeignLog === true;
}

export function hasOwnLog(member: Lease): boolean {
  return memberReport.read(member).hasLog === true && !hasForeignLog(member);
}

/** Names the volumes that hold another log. The operator does not delete them, because they may be the only copy. */
export function foreignVolumes({ book, members, pods }: Observed): Explanation | undefined {
  const { name, namespace } = book.metadata;
  const foreign = members
    .filter(hasForeignLog)
    .map(({ metadata }) => metadata.name)
    .filter((pod) => named(pods, pod) !== undefined)
    .toSorted();
  if (foreign.length === 0) return undefined;
  const claims = foreign.map(claimName);
  const objects = [...claims.map((claim) => `pvc/${claim}`), ...foreign.map((pod) => `pod/${pod}`)];
  const sentences = [
    `The log on ${claims.join(', ')} is not that of this order book, for example because an earlier one of the same name left it behind. A member on such a volume neither votes nor serves.`,
    `To discard that data, run "kubectl -n ${namespace} delete ${objects.join(' ')}".`,
  ];
  if (!members.some(hasOwnLog))
    sentences.push(`To continue from it instead, run "kubectl -n ${namespace} delete lease/${leaseName(name)}".`);
  return { reason: 'ForeignVolume', message: sentences.join(' ') };
}
