import { eventually, HopelessError, type Random } from '@sluice/runtime/clock';
import type { Pods } from '../../../order-book/members/testing/pods.ts';
import { patience } from './environment.ts';
import { Ledger, type Party } from './ledger.ts';

/** Trades for several accounts on an otherwise empty book, so it knows every trade from its own orders. */
export class Trader {
  readonly ledger = new Ledger();
  private readonly pods: Pods;
  private readonly random: Random;
  private readonly accounts: readonly string[];
  private attempts = 0;

  constructor(pods: Pods, random: Random, accounts: readonly string[]) {
    this.pods = pods;
    this.random = random;
    this.accounts = accounts;
  }

  /** Makes `count` trades: one order takes all portions of an iceberg order. */
  async trade(count: number): Promise<void> {
    const below = (limit: number): number => Math.floor(this.random() * limit);
    const [price, quantity, first] = [90 + below(20), 1 + below(9), below(this.accounts.length)];
    const [maker = '', taker = ''] = [this.accounts.at(first), this.accounts.at(first - 1)];
    const [makerSide, takerSide] = below(2) === 0 ? (['buy', 'sell'] as const) : (['sell', 'buy'] as const);
    const terms = { price: `${price}`, quantity: `${quantity * count}` };
    const resting = await this.place(maker, makerSide, {
      ...terms,
      ...(count > 1 && { displayQuantity: `${quantity}` }),
    });
    const taking = await this.place(taker, takerSide, terms);
    for (let index = 0; index < count; index++)
      this.ledger.trades.push({ price, quantity, time: taking.time, parties: [resting, taking] });
  }

  /** Repeats the order, with the same client order ID and through changing members, until it is acknowledged. */
  private async place(account: string, side: Party['side'], terms: object): Promise<Party & { time: string }> {
    const { members } = this.pods;
    const body = JSON.stringify({ symbol: 'BTC-EUR', side, clientOrderId: `o${this.ledger.orders.length}`, ...terms });
    const request = {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'sluice-account': account },
      body,
    };
    const { id, createdTime } = await eventually('an order is acknowledged', patience, async () => {
      const address = members[this.attempts++ % members.length]?.book.address;
      const response = await fetch(`${address}/v1/orders`, { ...request, signal: AbortSignal.timeout(5_000) });
      if (response.ok) return (await response.json()) as { id: string; createdTime: string };
      throw new (response.status >= 500 ? Error : HopelessError)(await response.text());
    });
    const party = { account, side, orderId: id, time: createdTime };
    this.ledger.orders.push(party);
    return party;
  }
}
