import { eventually, HopelessError, type Random } from '@sluice/runtime/clock';
import { type Environment, patience } from './environment.ts';
import { type Party, TradeRecord } from './ledger.ts';

/** Trades for several accounts on an otherwise empty book, so it knows every trade from its own orders. */
export class Trader {
  /** The ledger of the book's current timeline, and those of all timelines. */
  ledger = new TradeRecord();
  readonly ledgers = [this.ledger];
  readonly accounts: readonly string[];
  private readonly environment: Environment;
  private readonly random: Random;
  private attempts = 0;

  constructor(environment: Environment, random: Random, accounts: readonly string[]) {
    this.environment = environment;
    this.random = random;
    this.accounts = accounts;
  }

  /** Continues with a book that has gone back to command `sequence`. */
  goBack(sequence: number, options: { reusesNumbers: boolean }): void {
    this.ledger = this.ledger.through(sequence, options);
    this.ledgers.push(this.ledger);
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
      this.ledger.trades.push({
        number: ++this.ledger.lastTrade,
        price,
        quantity,
        time: taking.time,
        parties: [resting, taking],
      });
  }

  /** Repeats the order, with the same client order ID and through changing members, until it is acknowledged. */
  private async place(account: string, side: Party['side'], terms: object): Promise<Party & { time: string }> {
    const { members } = this.environment.book.pods;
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
    const party = { account, side, orderId: id, time: createdTime, acknowledgedMs: Date.now() };
    this.ledger.orders.push(party);
    return party;
  }
}
