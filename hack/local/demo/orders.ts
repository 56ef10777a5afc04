import type { Step } from '../../../cli/screen/screen.ts';
import { runOrderLoad } from '../../../workloads/order-book-verification/load/run-order-load.ts';
import { urls } from './endpoints.ts';
import { exactly, type Figure, informational } from './figures.ts';
import { requestWithRetries } from './request.ts';

const COMMANDS = 10_000;
/** Number of most recently acknowledged orders that are read back at the end. */
const VERIFIED_ORDERS = 500;

interface Acknowledged {
  readonly id: string;
  readonly account: string;
}

/**
 * Sends orders from eight accounts, retrying through any disruption, then verifies that the order book has the orders
 * that it acknowledged.
 */
export async function matchOrders(step: Step): Promise<Figure[]> {
  const acknowledged: Acknowledged[] = [];
  const figures = await runOrderLoad({
    url: urls.orderBook,
    commands: COMMANDS,
    onProgress: ({ orders, trades, retried }) =>
      step.update(`${orders} orders, ${trades} trades, ${retried} requests retried`),
    onAcknowledged: (order) => acknowledged.push(order),
  });
  const { orders, trades, rejected, retried, failed } = figures;
  const missing = await countMissing(acknowledged.slice(-VERIFIED_ORDERS));
  step.done(`${orders} orders, ${trades} trades`);
  return [
    { what: 'acknowledged orders, trades', value: `${orders}, ${trades}`, passed: orders > 0 && trades > 0 },
    exactly(`lost orders among the last ${VERIFIED_ORDERS} acknowledged`, missing, 0),
    exactly('commands without a response', failed, 0),
    informational('expected rejections, retried commands', `${rejected}, ${retried}`),
  ];
}

async function countMissing(orders: readonly Acknowledged[]): Promise<number> {
  let missing = 0;
  for (const { id, account } of orders) {
    const headers = { 'sluice-account': account };
    const { status } = await requestWithRetries(`${urls.orderBook}/v1/orders/${id}`, { headers });
    if (status !== 200) missing += 1;
  }
  return missing;
}
