import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
import type { PlaceCommand } from '../../../workloads/order-book/exchange/command.ts';
import { BUY } from '../../../workloads/order-book/matching/book.ts';
import { type Input, stagesOf } from './inputs.ts';

const CONCURRENT_REQUESTS = 128;

function bodyOf({ symbol, side, price, quantity, timeInForce, clientOrderId, extra }: PlaceCommand): string {
  const amount = (value = 0): string | undefined => (value === 0 ? undefined : String(value));
  return JSON.stringify({
    ...{ symbol, side: side === BUY ? 'buy' : 'sell', price: amount(price), quantity: amount(quantity), timeInForce },
    ...{ stopPrice: amount(extra?.stopPrice), displayQuantity: amount(extra?.displayQuantity) },
    ...{ clientOrderId: clientOrderId || undefined, selfTrade: extra?.selfTrade },
    ...(extra?.expiresMs && { timeInForce: 'GTD', expiresTime: new Date(extra.expiresMs).toISOString() }),
  });
}

/** Sends the orders of `input` to an anonymous order book, and resolves to the number of responses with each status. */
export async function send(url: string, input: Input, size: number): Promise<Record<string, number>> {
  const responses: Record<string, number> = {};
  async function post(order: PlaceCommand): Promise<void> {
    const headers = { 'content-type': 'application/json', 'sluice-account': order.account };
    // `fetch` would take as much CPU time as the three members.
    const outgoing = request(`${url}/v1/orders`, { method: 'POST', headers }).end(bodyOf(order));
    const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
    const { code = String(response.statusCode) } = (await json(response)) as { code?: string };
    responses[code] = (responses[code] ?? 0) + 1;
    if (response.statusCode === 429) await setTimeout(200).then(() => post(order));
  }
  for (const { name, orders } of stagesOf(input, size)) {
    const shared = orders[Symbol.iterator]();
    const work = async (): Promise<void> => {
      for (let next = shared.next(); next.done !== true; next = shared.next()) await post(next.value);
    };
    await Promise.all(Array.from({ length: CONCURRENT_REQUESTS }, work));
    console.error(name, JSON.stringify(responses));
  }
  return responses;
}
