import type { Explanation } from '../../framework/checks.ts';
import type { Model } from '../assess.ts';
import { foreignVolumes } from '../members/foreign-volumes.ts';
import { isServing, podProblem } from '../members/pods.ts';
import type { Awaits, Phase } from './state.ts';

/** Progressing: members are starting or being replaced. The order book may accept orders meanwhile. */
export function detectProgressing({ book, pods, isRolledOut, leader, report }: Model): Phase | undefined {
  const phase = 'Progressing';
  if (!isRolledOut || pods.filter(isServing).length < book.spec.replicas) return { phase, awaits: 'Members' };
  if (leader === undefined) return { phase, awaits: 'Leader' };
  return report?.version === book.spec.version ? undefined : { phase, awaits: 'Version' };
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
  }
}
