import { leaderReport, MAX_VOTERS } from '@sluice/contract';
import type { Explanation } from '../../framework/checks.ts';
import type { Model } from '../assess.ts';
import { foreignVolumes } from '../members/foreign-volumes.ts';
import { memberIdOf } from '../members/lost-volumes.ts';
import { isServing, podProblem } from '../members/pods.ts';
import type { Awaits, Phase } from './state.ts';

/** Progressing: members are starting or being replaced. The order book may accept orders meanwhile. */
export function detectProgressing(model: Model): Phase | undefined {
  const { book, pods, isRolledOut, leader, report } = model;
  const phase = 'Progressing';
  if (!isRolledOut || pods.filter(isServing).length < book.spec.replicas) return { phase, awaits: 'Members' };
  if (leader === undefined) return { phase, awaits: 'Leader' };
  if (report?.version !== book.spec.version) return { phase, awaits: 'Version' };
  const { voting, wanted } = countVoters(model);
  return voting < wanted ? { phase, awaits: 'Voters' } : undefined;
}

/**
 * A member's pod is ready before the member votes, and until then the order book tolerates fewer failures than its spec
 * promises. A member on a new volume has a new ID, so the vote of the lost volume does not count.
 */
function countVoters({ book, lease, members }: Model): Record<'voting' | 'wanted', number> {
  const wanted = Math.min(book.spec.replicas, MAX_VOTERS);
  const { voterIds } = leaderReport.read(lease);
  // A member with a file journal reports no voters.
  if (voterIds === undefined) return { voting: wanted, wanted };
  const ids = members.map(memberIdOf);
  return { voting: voterIds.ids.filter((id) => ids.includes(id)).length, wanted };
}

export function explainProgressing(model: Model, awaits: Awaits): Explanation {
  const { book, pods, leader, report } = model;
  switch (awaits) {
    case 'Members': {
      const message = `${pods.filter(isServing).length} of ${book.spec.replicas} members are ready. Waiting for all members to run the current spec.`;
      return foreignVolumes(model) ?? podProblem(model) ?? { reason: 'Progressing', message };
    }
    case 'Leader':
      return { reason: 'NoLeader', message: 'Waiting for a member to become the leader.' };
    case 'Version': {
      const message = `Leader ${leader} still reports version ${report?.version} instead of ${book.spec.version}.`;
      return { reason: 'Progressing', message };
    }
    case 'Voters': {
      const { voting, wanted } = countVoters(model);
      const message = `The order book has ${voting} of ${wanted} voters. Waiting for the other members to catch up and vote.`;
      return { reason: 'Progressing', message };
    }
  }
}
