import type { Explanation } from '../../framework/checks.ts';
import type { Model } from '../assess.ts';

/** Serving: no other state applies. All members run the spec, and the leader accepts orders. */
export function explainServing({ leader }: Model): Explanation {
  return { reason: 'LeaderServes', message: `Leader ${leader} is accepting orders.` };
}
