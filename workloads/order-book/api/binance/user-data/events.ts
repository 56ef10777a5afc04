import type { Clock } from '@sluice/runtime/clock';
import { tradedValue } from '../../../exchange/decimal.ts';
import type { Exchange } from '../../../exchange/exchange.ts';
import type { Asset } from '../../../exchange/ledger/asset.ts';
import type { Market } from '../../../exchange/market.ts';
import type { AccountEvent, EventFill } from '../../../publishing/events/account-event.ts';
import type { Subscriber } from '../../private/subscription.ts';
import { padAmount } from '../amount.ts';
import { binanceOrderOf } from '../event-order.ts';
import { ListStatuses } from './list-status.ts';

const ZERO = padAmount('0');
const MAX_STEPS = Number.MAX_SAFE_INTEGER;
const EXECUTION_TYPES = { accepted: 'NEW', triggered: 'NEW', amended: 'REPLACED', filled: 'TRADE' } as const;

export interface UserDataOptions extends Pick<Subscriber, 'account' | 'connection' | 'isAuthorized'> {
  readonly clock: Clock;
  readonly exchange: Exchange;
  readonly send: (event: object) => void;
}

/** Returns a subscriber that sends the events of Binance's user data stream. */
export function userDataSubscriber({ clock, exchange, send, ...client }: UserDataOptions): Subscriber {
  const lists = new ListStatuses(exchange);
  return {
    ...client,
    order: (event) => {
      const { type, order } = event;
      // An event that closes an order is followed by a `closed` event, and Binance has one report for both.
      const isFilled = order.status === 'filled' && !order.hasQuoteLeft;
      const isReported = type === 'closed' ? !isFilled : type === 'filled' || order.status === 'open';
      if (isReported) send(executionReport(event, exchange.markets.get(order.symbol) as Market, clock.now()));
      const listStatus = lists.after(event, clock.now());
      if (listStatus !== undefined) send(listStatus);
    },
    transfer: ({ type, asset, amount, timeMs }) => {
      const d = `${type === 'withdrawal' ? '-' : ''}${padAmount((exchange.ledger.assets.get(asset) as Asset).formatUnits(amount))}`;
      send({ e: 'balanceUpdate', E: clock.now(), a: asset, d, T: timeMs });
    },
    balances: (assets) => {
      const B = Array.from(assets, (asset) => {
        const { available, held } = exchange.ledger.balanceOf(client.account, asset);
        return { a: asset.name, f: padAmount(asset.format(available)), l: padAmount(asset.format(held)) };
      });
      const now = clock.now();
      send({ e: 'outboundAccountPosition', E: now, u: now, B });
    },
  };
}

function executionReport({ type, sequence, order: native, fill }: AccountEvent, market: Market, nowMs: number): object {
  const order = binanceOrderOf(native);
  const closing = order.status === 'EXPIRED_IN_MATCH' ? 'TRADE_PREVENTION' : order.status;
  const execution = type === 'closed' ? closing : EXECUTION_TYPES[type];
  return {
    e: 'executionReport',
    E: nowMs,
    s: order.symbol,
    c: order.clientOrderId,
    S: order.side,
    o: order.type,
    f: order.timeInForce,
    q: order.origQty,
    p: order.price,
    P: order.stopPrice ?? ZERO,
    F: order.icebergQty,
    g: order.orderListId,
    C: execution === 'CANCELED' ? order.clientOrderId : '',
    x: execution,
    X: fill !== undefined && native.hasQuoteLeft ? 'PARTIALLY_FILLED' : order.status,
    r: order.status === 'REJECTED' && native.reason === 'WouldMatch' ? 'WOULD_MATCH_IMMEDIATELY' : 'NONE',
    i: order.orderId,
    l: fill === undefined ? ZERO : padAmount(fill.quantity),
    z: order.executedQty,
    L: fill === undefined ? ZERO : padAmount(fill.price),
    n: fill?.fee === undefined ? '0' : padAmount(fill.fee),
    N: fill?.feeAsset ?? null,
    T: order.updateTime,
    t: Number(fill?.tradeSequence ?? -1),
    I: Number(sequence),
    w: order.isWorking,
    m: fill !== undefined && fill.liquidity !== 'taker',
    M: fill !== undefined,
    O: order.time,
    Z: order.cummulativeQuoteQty,
    Y: fill === undefined ? ZERO : padAmount(valueOfFill(fill, market)),
    Q: order.origQuoteOrderQty,
    ...(native.triggered !== false && { W: order.workingTime }),
    V: order.selfTradePreventionMode,
  };
}

function valueOfFill({ price, quantity }: EventFill, market: Market): string {
  return tradedValue(
    market,
    BigInt(market.tick.parse(price, MAX_STEPS)) * BigInt(market.lot.parse(quantity, MAX_STEPS)),
  );
}
