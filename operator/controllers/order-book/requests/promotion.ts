import type { OrderBook } from '@sluice/api';
import { bookRequests, currentHistory } from '@sluice/contract';
import type { Explanation } from '../../framework/checks.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Model } from '../assess.ts';
import { takesOver } from '../backup/earlier-history.ts';
import type { EffectiveBook } from '../observed.ts';
import type { Standby } from '../states/state.ts';

/** Decides whether the request is relayed. `failedCheck` returns why the promoted order book could not start. */
export function assessPromotion(
  book: EffectiveBook,
  { problem, hasFence, isUnconfirmed, isRefused }: Standby['report'],
  failedCheck: () => string | undefined,
): Pick<Standby, 'promotion' | 'directives'> {
  const history = currentHistory(book);
  const { promote, promoteUnconfirmed } = bookRequests.read(book);
  const obstacle = hasFence ? undefined : (failedCheck() ?? hibernationObstacle(book));
  if (obstacle !== undefined) return { promotion: { kind: 'Blocked', obstacle }, directives: {} };
  if (promote !== history && !takesOver(book))
    return { promotion: { kind: hasFence ? 'PrimaryFenced' : 'None' }, directives: {} };
  const isForced = promoteUnconfirmed === history;
  const hasConsent = isForced || takesOver(book);
  const directives = {
    promote: history,
    mayPromoteUnconfirmed: hasConsent || undefined,
    isPromotionForced: isForced || undefined,
  };
  if (hasFence) return { promotion: { kind: 'PrimaryFenced' }, directives };
  if (isRefused && !isForced) return { promotion: { kind: 'Refused' }, directives };
  const canStart = problem === undefined && (hasConsent || !isUnconfirmed);
  return { promotion: { kind: canStart ? 'AwaitingLease' : 'None' }, directives };
}

/** Explains a promotion that is running, or is refused. */
export function explainPromotion({ book }: Model, { promotion }: Standby): Explanation | undefined {
  const { name, namespace } = book.metadata;
  switch (promotion.kind) {
    case 'None':
      return undefined;
    case 'Blocked': {
      const message = truncateMessage(`The standby cannot be promoted. ${promotion.obstacle}`);
      return { reason: 'StandbyFails', message };
    }
    case 'Refused': {
      const request = bookRequests.keyOf(takesOver(book) ? 'earlierHistory' : 'promote');
      const message = `The promotion was refused, because the primary was still running. To switch over without losing an order, first run in the cluster of the primary: kubectl sluice book demote ${name}\nTo stop the primary and lose its latest orders, run: kubectl sluice book promote ${name} -n ${namespace} --force\nOtherwise remove the annotation ${request}, if it is still set.`;
      return { reason: 'PromotionRefused', message };
    }
    case 'AwaitingLease':
      return { reason: 'Promoting', message: 'Waiting for the lease of the primary to expire.' };
    case 'PrimaryFenced': {
      const message =
        'The primary is fenced, so the promotion cannot be withdrawn. The standby starts when the lease of the primary has expired.';
      return { reason: 'Promoting', message };
    }
  }
}

function hibernationObstacle(book: OrderBook): string | undefined {
  const { name, namespace } = book.metadata;
  if (book.spec.suspend) return 'It would hibernate at once. Remove spec.suspend.';
  if (bookRequests.read(book).hibernate !== true) return undefined;
  return `It would hibernate at once. Run: kubectl sluice book wake ${name} -n ${namespace}`;
}
