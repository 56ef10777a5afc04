import type * as Exchanges from '../../../workloads/order-book/exchange/exchange.ts';
import type * as Flows from '../../../workloads/order-book/exchange/testing/command-flow.ts';
import type * as Outboxes from '../../../workloads/order-book/publishing/events/event-outbox.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';

const BOOK = 'workloads/order-book';

/** Writes the account events of an iceberg order, and of an order that trades with it. */
export async function writeEventOutbox(tree: SourceTree, directory: string): Promise<Files> {
  const { Exchange } = await tree.load<typeof Exchanges>(`${BOOK}/exchange/exchange.ts`);
  const { limitLeg, listing, place } = await tree.load<typeof Flows>(`${BOOK}/exchange/testing/command-flow.ts`);
  const { EventOutbox } = await tree.load<typeof Outboxes>(`${BOOK}/publishing/events/event-outbox.ts`);
  const [exchange, outbox] = [new Exchange(), new EventOutbox({ directory, fileBytes: 1 << 20, keepBytes: 0 })];
  exchange.listeners.push(outbox.listen(exchange));
  const iceberg = place({ side: 1, clientOrderId: 'text', extra: { ...limitLeg.extra, displayQuantity: 3 } });
  for (const command of [...listing, iceberg, place({ account: 'ü', clientOrderId: '7', quantity: 2 })])
    exchange.apply(command, 1);
  await outbox.sync();
  outbox.close();
  return readDirectory(directory);
}
