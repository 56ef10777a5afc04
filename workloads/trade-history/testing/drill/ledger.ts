export interface Party {
  readonly account: string;
  readonly side: 'buy' | 'sell';
  readonly orderId: string;
  readonly acknowledgedMs: number;
}

/** Amounts are whole numbers, so their sums are exact. */
interface Trade {
  readonly number: number;
  readonly price: number;
  readonly quantity: number;
  readonly time: string;
  readonly parties: readonly Party[];
}

export type Entry = Readonly<Record<string, string | number>>;

/** The client's record, from which it calculates what the history must report. It uses no product code. */
export class TradeRecord {
  readonly trades: Trade[];
  readonly orders: Party[];
  /** The number of the last trade that the book has issued. */
  lastTrade: number;

  constructor(trades: Trade[] = [], orders: Party[] = [], lastTrade = trades.at(-1)?.number ?? 0) {
    [this.trades, this.orders, this.lastTrade] = [trades, orders, lastTrade];
  }

  /** Returns the ledger of a timeline that continues after command `sequence`. */
  through(sequence: number, { reusesNumbers }: { reusesNumbers: boolean }): TradeRecord {
    const isKept = ({ orderId }: Party): boolean => Number(orderId) <= sequence;
    const trades = this.trades.filter(({ parties }) => parties.every(isKept));
    return new TradeRecord(trades, this.orders.filter(isKept), reusesNumbers ? undefined : this.lastTrade);
  }

  /** Returns the quantity that the account has bought and sold up to command `sequence`. */
  tradedBy(account: string, sequence: number): number {
    let total = 0;
    for (const { parties, quantity } of this.trades) {
      if (Number(parties.at(-1)?.orderId) > sequence) break;
      if (parties.some((party) => party.account === account)) total += quantity;
    }
    return total;
  }

  /** An order's ID is the sequence number of its command. */
  get lastCommand(): number {
    return Number(this.orders.at(-1)?.orderId ?? 0);
  }

  publicTrades(): Entry[] {
    return this.trades.map(({ number, price, quantity, time }) => ({ number, price, quantity, time }));
  }

  fills(account: string): Entry[] {
    return this.trades.flatMap(({ parties, ...trade }) =>
      parties.filter((party) => party.account === account).map(({ side, orderId }) => ({ ...trade, side, orderId })),
    );
  }

  closedOrders(account: string): Entry[] {
    return this.orders
      .filter((order) => order.account === account)
      .map(({ orderId, side }) => ({ id: orderId, side, status: 'filled' }));
  }

  position(account: string): Entry {
    const total = { quantity: 0, boughtValue: 0, soldValue: 0 };
    for (const { side, price, quantity } of this.fills(account)) {
      total.quantity += Number(quantity) * (side === 'buy' ? 1 : -1);
      total[side === 'buy' ? 'boughtValue' : 'soldValue'] += Number(price) * Number(quantity);
    }
    return total;
  }

  minuteCandles(): Entry[] {
    const minutes = Map.groupBy(this.trades, ({ time }) => `${time.slice(0, 16)}:00.000Z`);
    return Array.from(minutes, ([startTime, trades]) => {
      const prices = new Set(trades.map(({ price }) => price));
      return {
        startTime,
        open: trades[0]?.price ?? 0,
        high: Math.max(...prices),
        low: Math.min(...prices),
        close: trades.at(-1)?.price ?? 0,
        volume: trades.reduce((sum, { quantity }) => sum + quantity, 0),
        value: trades.reduce((sum, { price, quantity }) => sum + price * quantity, 0),
        trades: trades.length,
      };
    });
  }
}

/** Compares the fields that `expected` has. `doubled` counts repeated entries, and any others that should not exist. */
export function compare(expected: readonly Entry[], actual: readonly Entry[]): { missing: number; doubled: number } {
  const fields = Object.entries(expected[0] ?? {});
  const keyOf = (entry: Entry): string =>
    fields.map(([name, sample]) => (typeof sample === 'number' ? Number(entry[name]) : entry[name])).join();
  const unseen = new Set(expected.map(keyOf));
  const doubled = actual.filter((entry) => !unseen.delete(keyOf(entry))).length;
  return { missing: unseen.size, doubled };
}
