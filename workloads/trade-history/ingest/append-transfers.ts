import { type EventBatch, isBefore, parsePosition, positionOf, type TransferEvent } from '@sluice/order-book/streams';
import { addTransfers, addUndoneTransfers, findContradiction } from '../ledger/transfers.ts';
import type { Query } from '../store/query.ts';
import type { State } from '../store/schema.ts';
import { ancestryOf, skipUndone } from '../store/timelines.ts';
import { CLOCK_SKEW_MS, cursorOf, differs } from './plan.ts';

/**
 * Stores the transfers of a batch that follow the history's position, and compares the others with the stored ones,
 * because a data loss can consist of transfers alone. Rejects with SLUICE_HISTORY_DIFFERS.
 */
export async function appendTransfers(query: Query, before: State, batch: EventBatch): Promise<void> {
  const ancestry = ancestryOf(before.restores);
  const cursor = cursorOf(before);
  const kindOf = (event: TransferEvent): 'undone' | 'repeated' | 'added' => {
    const position = positionOf(event);
    if (skipUndone(ancestry, position) !== position) return 'undone';
    return isBefore(position, cursor) ? 'repeated' : 'added';
  };
  const { undone = [], repeated = [], added = [] } = Object.groupBy(batch.transfers ?? [], kindOf);
  const after = parsePosition(batch.after).sequence;
  if (after < cursor.sequence) {
    const command = await findContradiction(query, {
      events: repeated,
      after: Math.max(after, before.entries_after),
      through: parsePosition(batch.through).sequence,
      completeMs: Date.parse(batch.time) - CLOCK_SKEW_MS,
    });
    if (command !== undefined) throw differs(`they disagree about a transfer in command ${command}`);
  }
  await addUndoneTransfers(query, undone);
  await addTransfers(query, added);
}
