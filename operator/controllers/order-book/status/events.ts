import { conditionSeverity, type OrderBook, type OrderBookStatus } from '@sluice/api';
import type { EventInput } from '@sluice/runtime';
import { withConditionWarnings } from '../../framework/condition-warnings.ts';

/** Returns the events for a status change, so that each is emitted once. */
export function eventsOf(book: OrderBook, status: OrderBookStatus, isRollingOut: boolean): EventInput[] {
  const before = book.status?.conditions;
  const wasHibernated = before?.some((one) => one.type === 'Hibernated' && one.status === 'True') === true;
  const own = [...readyTransition(book, status), ...restored(book, status), ...leaderChange(book, status)];
  const change = { before, after: status.conditions, isRollingOut: isRollingOut || wasHibernated };
  return withConditionWarnings(own, { kind: 'OrderBook', ...change });
}

function readyTransition(book: OrderBook, { conditions }: OrderBookStatus): EventInput[] {
  const before = book.status?.conditions?.find(({ type }) => type === 'Ready');
  const ready = conditions?.find(({ type }) => type === 'Ready');
  if (ready === undefined || before?.reason === ready.reason || ready.reason === 'Progressing') return [];
  if (conditionSeverity('OrderBook', ready) === 'warning') return [];
  return [{ type: 'Normal', reason: ready.reason, action: 'Reconcile', note: ready.message }];
}

function restored({ status: before }: OrderBook, { recovery }: OrderBookStatus): EventInput[] {
  if (recovery?.phase !== 'Completed' || recovery.sequence === undefined) return [];
  if (before?.recovery === undefined || before.recovery.phase === 'Completed') return [];
  const note = `Restored the backups with UID ${recovery.uid} up to sequence number ${recovery.sequence} (${recovery.time}).`;
  return [{ type: 'Normal', reason: 'Restored', action: 'Restore', note }];
}

function leaderChange({ status: before }: OrderBook, { leader }: OrderBookStatus): EventInput[] {
  if (leader === undefined || before?.leader === undefined || leader === before.leader) return [];
  const note = `The leader changed from ${before.leader} to ${leader}.`;
  return [{ type: 'Normal', reason: 'LeaderChanged', action: 'Reconcile', note }];
}
