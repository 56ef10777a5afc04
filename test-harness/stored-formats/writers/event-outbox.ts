import { Exchange } from '../../../workloads/order-book/exchange/exchange.ts';
import { limitLeg, listing, place } from '../../../workloads/order-book/exchange/testing/command-flow.ts';
import { EventOutbox } from '../../../workloads/order-book/publishing/events/event-outbox.ts';
import { type Files, readDirectory } from '../fixture-file.ts';

/** Writes the account events of an iceberg order, and of an order that trades with it. */
export async function writeEventOutbox(directory: string): Promise<Files> {
  const [exchange, outbox] = [new Exchange(), new EventOutbox({ directory, fileBytes: 1 << 20, keepBytes: 0 })];
  exchange.listeners.push(outbox.listen(exchange));
  const iceberg = place({ side: 1, clientOrderId: 'text', extra: { ...limitLeg.extra, displayQuantity: 3 } });
  for (const command of [...listing, iceberg, place({ account: 'ü', clientOrderId: '7', quantity: 2 })])
    exchange.apply(command, 1);
  await outbox.sync();
  outbox.close();
  return readDirectory(directory);
}
