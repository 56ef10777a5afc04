import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { Exchange } from '../../exchange/exchange.ts';
import type { Asset } from '../../exchange/ledger/asset.ts';
import type { Transfer } from '../../exchange/ledger/commands.ts';
import type { Order } from '../../exchange/order.ts';
import { type AccountEvent, formatPosition, type Position } from '../../publishing/events/account-event.ts';
import { balanceView, orderView } from '../rest/views.ts';
import type { Connection } from '../streams/connection.ts';
import type { Client, Session } from '../streams/connections.ts';
import type { TimelineOptions } from '../timeline.ts';
import type { Attendee } from './presence.ts';
import type { PrivateStreams } from './private-streams.ts';
import { positionSuffix } from './stream-position.ts';
import type { Subscriber, Subscription } from './subscription.ts';

export interface NativeSessionOptions extends TimelineOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly exchange: Exchange;
  readonly streams: PrivateStreams;
}

export interface StreamRequest extends Attendee {
  readonly after: Position | undefined;
}

/** One connection to the native private stream. docs/order-book/private-stream.md describes its messages. */
export class NativeSession implements Session, Subscriber {
  readonly hasSubscriptions = true;
  readonly account: string;
  readonly connection: Connection;
  readonly isAuthorized: () => boolean;
  private readonly options: NativeSessionOptions;
  private readonly request: StreamRequest;
  private readonly suffix: string;
  private subscription: Subscription | undefined;

  constructor(options: NativeSessionOptions, connection: Connection, client: Client, request: StreamRequest) {
    this.options = options;
    this.connection = connection;
    this.request = request;
    this.suffix = positionSuffix(options);
    this.account = request.account;
    this.isAuthorized = client.hasValidKey ?? (() => true);
    // The first message promises that the other members are prepared for this one's failure.
    options.streams.presence
      .add(request)
      .then(() => this.begin())
      .catch((error: unknown) => {
        options.log.error({ err: error }, 'could not start a private stream');
        connection.end('failed');
      });
  }

  message(): void {
    this.connection.end('unexpected');
  }

  end(): void {
    this.subscription?.end();
    this.options.streams.presence.remove(this.request);
  }

  order({ type, time, order, fill }: AccountEvent, position: Position): void {
    const own = fill && {
      id: `${order.symbol}-${fill.tradeSequence}`,
      sequence: fill.tradeSequence,
      price: fill.price,
      quantity: fill.quantity,
      liquidity: fill.liquidity,
      fee: fill.fee,
      feeAsset: fill.feeAsset,
    };
    this.send(type, { time, order, fill: own }, position);
  }

  transfer({ id, type, asset, amount, timeMs }: Transfer, position: Position): void {
    const transfer = { id, type, asset, amount: this.options.exchange.ledger.assets.get(asset)?.formatUnits(amount) };
    this.send('transfer', { time: new Date(timeMs).toISOString(), transfer }, position);
  }

  balances(assets: ReadonlySet<Asset>): void {
    const { ledger } = this.options.exchange;
    this.send('balances', { balances: Array.from(assets, (one) => balanceView(ledger.balanceOf(this.account, one))) });
  }

  heartbeat(): void {
    this.send('heartbeat', { time: new Date(this.options.clock.now()).toISOString() });
  }

  private begin(): void {
    const { account, after, cancelOnDisconnect } = this.request;
    const { exchange, streams } = this.options;
    const { connection } = this;
    if (!this.isAuthorized()) connection.end('unauthenticated');
    if (!connection.isOpen) return;
    const subscription = streams.subscribe(this, after);
    this.subscription = subscription;
    if (after === undefined) {
      const ids = exchange.orders.openIds(account);
      const orders = ids.map((id) => orderView(exchange.orders.ofAccount(account, id) as Order));
      const balances = exchange.ledger.balancesOf(account).map(balanceView);
      this.send('snapshot', { account, cancelOnDisconnect, orders, balances });
      return;
    }
    this.send('resumed', { account, cancelOnDisconnect }, after);
    for (const asset of exchange.ledger.assets.values()) subscription.changed.add(asset);
    subscription.wake();
  }

  private send(type: string, fields: object, position = { sequence: this.options.exchange.sequence, index: 0 }): void {
    this.connection.sendJson({ type, position: formatPosition(position) + this.suffix, ...fields });
  }
}
