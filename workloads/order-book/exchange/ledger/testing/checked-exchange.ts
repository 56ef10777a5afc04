import { expect } from 'vitest';
import { ByteReader } from '../../bytes.ts';
import { type Command, encodeCommand, NO_EXTRA, type PlaceCommand, readCommand } from '../../command.ts';
import type { Exchange } from '../../exchange.ts';
import type { Order } from '../../order.ts';
import { ACCOUNTS } from './ledger-commands.ts';
import type { LedgerModel } from './ledger-model.ts';

/** An exchange, and the model that follows its commands and trades. */
export class Checked {
  readonly exchange: Exchange;
  readonly model: LedgerModel;
  readonly seen: Map<string, number>;

  constructor(exchange: Exchange, model: LedgerModel, seen: Map<string, number>) {
    [this.exchange, this.model, this.seen] = [exchange, model, seen];
    exchange.listeners.push({
      trade: (market, trade) => {
        const orders = [trade.makerId, trade.takerId].map((id) => exchange.orders.get(id) as Order);
        expect([trade.makerFee, trade.takerFee]).toEqual(orders.map((order) => model.fill(order, trade)));
        for (const order of orders) this.count(`fill of ${kindOf(order)}`);
        if (model.remaindersCharged > 0) this.count('fee with an earlier remainder');
        if ((trade.takerFee ?? 0n) > 2n ** 64n && market.config.name === 'PEPE-ETH') this.count('fee above 2^64 units');
        if (trade.takerSide === 2) this.count('auction trade');
      },
      balance: (account, asset) => {
        const { available, held } = exchange.ledger.balanceOf(account, asset);
        if (available < 0 || held < 0) throw new Error(`${account} has ${available} and holds ${held} ${asset.name}`);
      },
    });
  }

  apply(command: Command): void {
    const { exchange, model } = this;
    model.configure(command);
    const refusal = command.kind === 'transfer' && model.transfer(command, this.held(command.account, command.asset));
    const isAffordable = command.kind === 'place' ? this.isAffordable(command) : undefined;
    const outcome = exchange.apply(readCommand(new ByteReader(encodeCommand(command))), 1);
    const rejection = outcome.kind === 'rejected' ? outcome.rejection : undefined;
    if (refusal !== false) expect(rejection).toBe(refusal);
    if (isAffordable === true) expect(rejection).not.toBe('insufficientFunds');
    if (isAffordable === false) expect(rejection).toBeDefined();
    if (outcome.kind === 'order' && outcome.order.quoteQuantity !== undefined && outcome.order.side === 0)
      expect(outcome.order.traded).toBeLessThanOrEqual(outcome.order.quoteQuantity);
    this.count(`${command.kind} ${rejection ?? 'accepted'}`);
  }

  /** Returns the differences between the ledger and the model. */
  differences(): string[] {
    const { exchange, model } = this;
    return [...exchange.ledger.assets.values()].flatMap((asset) => {
      const balances = ACCOUNTS.map((account) => ({ account, ...exchange.ledger.balanceOf(account, asset) }));
      const sum = balances.reduce((total, { available, held }) => total + available + held, 0n);
      const isTotalRight = sum === (model.supply.get(asset.name) ?? 0n) && sum === asset.total;
      const wrong = balances.filter(({ account, available, held }) => {
        const [owned, expected] = [model.ownedBy(account, asset.name), this.held(account, asset.name)];
        return available < 0 || held !== expected || available !== owned - expected;
      });
      return [
        ...(isTotalRight ? [] : [`total of ${asset.name}`]),
        ...wrong.map(({ account }) => `${account}/${asset.name}`),
      ];
    });
  }

  /** Undefined if the answer depends on the book or on another order. */
  private isAffordable(order: PlaceCommand): boolean | undefined {
    const { account, symbol, side, price, quantity, clientOrderId, extra: { stopPrice, linkedTo } = NO_EXTRA } = order;
    if (linkedTo > 0 || quantity === 0 || clientOrderId !== '' || side + price + stopPrice === 0) return undefined;
    const [asset, amount] = this.model.holdOf(symbol, { side, price, stopPrice, open: quantity });
    return amount <= this.model.ownedBy(account, asset) - this.held(account, asset);
  }

  private held(account: string, asset: string): bigint {
    return this.model.held(this.exchange.orders.openOf(account)).get(asset) ?? 0n;
  }

  private count(what: string): void {
    this.seen.set(what, (this.seen.get(what) ?? 0) + 1);
  }
}

function kindOf({ type, side, timeInForce, quoteQuantity, extra = NO_EXTRA }: Order): string {
  if (quoteQuantity !== undefined) return 'quote order';
  if (extra.stopPrice > 0) return `stop-${type} ${side === 0 ? 'buy' : 'sell'}`;
  if (extra.linkedTo > 0) return 'linked order';
  return extra.displayQuantity > 0 ? 'iceberg' : `${type} ${timeInForce}`;
}
