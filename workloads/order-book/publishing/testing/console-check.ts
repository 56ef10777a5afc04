import assert from 'node:assert/strict';
import { type EventBatch, parsePosition } from '../events/account-event.ts';
import type { PublishedTrade } from '../trade-message.ts';
import { checkDense } from './consumer.ts';
import { readWithConsoleConsumer } from './kafka-client.ts';

export interface Expected {
  readonly url: string;
  readonly subject: string;
  readonly eventsSubject: string;
  readonly trades: number;
  /** The last command of the order book. */
  readonly sequence: number;
  /** The IDs of acknowledged orders. */
  readonly orders: readonly string[];
}

/** Throws unless Kafka's own consumer reads every trade and account event once, in order. Returns the number of events. */
export async function checkWithConsoleConsumer(expected: Expected): Promise<number> {
  const { url, subject, eventsSubject } = expected;
  const messages = await Array.fromAsync(readWithConsoleConsumer<{ trades: PublishedTrade[] }>(url, subject));
  checkDense(
    messages.flatMap(({ trades }) => trades),
    1,
    expected.trades,
  );

  const unseen = new Set(expected.orders);
  let end = '0';
  let previous = { sequence: '0', index: -1 };
  let count = 0;
  let fills = 0;
  for await (const { after, through, events } of readWithConsoleConsumer<EventBatch>(url, eventsSubject)) {
    assert.equal(after, end, `a message starts after ${after}, but the previous one ends at ${end}`);
    end = through;
    for (const event of events) {
      const { sequence, index } = event;
      const isNext =
        index === 0
          ? Number(sequence) > Number(previous.sequence)
          : sequence === previous.sequence && index === previous.index + 1;
      assert.ok(isNext, `event ${sequence}.${index} follows event ${previous.sequence}.${previous.index}`);
      previous = event;
      count++;
      if (event.type === 'filled') fills++;
      if ('order' in event) unseen.delete(event.order?.id ?? '');
    }
  }
  assert.ok(
    parsePosition(end).sequence >= expected.sequence,
    `the events end at command ${end} of ${expected.sequence}`,
  );
  assert.equal(fills, 2 * expected.trades, `${expected.trades} trades have ${fills} fills`);
  assert.equal(unseen.size, 0, `${unseen.size} acknowledged orders have no event`);
  return count;
}
