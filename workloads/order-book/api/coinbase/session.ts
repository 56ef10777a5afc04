import { parseJson, propertiesOf } from '@sluice/contract';
import type { Exchange } from '../../exchange/exchange.ts';
import type { Market } from '../../exchange/market.ts';
import type { Connection } from '../streams/connection.ts';
import type { Session } from '../streams/connections.ts';
import { CHANNELS, type Channel, type CoinbaseChannels } from './channels.ts';

interface Subscription {
  readonly channel: Channel;
  readonly market: Market;
}

/**
 * The session of one Coinbase-compatible WebSocket connection. It responds to each subscribe or unsubscribe message
 * with the resulting list of subscriptions.
 */
export class CoinbaseSession implements Session {
  private readonly channels: CoinbaseChannels;
  private readonly exchange: Exchange;
  private readonly connection: Connection;
  private readonly maxSubscriptions: number;
  /** The current subscriptions, keyed by channel and product. */
  private readonly followed = new Map<string, Subscription>();

  constructor(channels: CoinbaseChannels, exchange: Exchange, connection: Connection, maxSubscriptions: number) {
    this.channels = channels;
    this.exchange = exchange;
    this.connection = connection;
    this.maxSubscriptions = maxSubscriptions;
  }

  get hasSubscriptions(): boolean {
    return this.followed.size > 0;
  }

  message(text: string): void {
    const value = parseJson(text);
    if (typeof value !== 'object' || value === null) {
      this.reject('Failed to parse the message', 'a message must be a JSON object with type, product_ids and channels');
      return;
    }
    const request = propertiesOf(value);
    const { type } = request;
    if (type !== 'subscribe' && type !== 'unsubscribe') {
      this.reject('Unknown message type', 'type must be "subscribe" or "unsubscribe"');
      return;
    }
    const wanted = this.wanted(request, type);
    if (typeof wanted === 'string') {
      this.reject(`Failed to ${type}`, wanted);
      return;
    }
    if (type === 'subscribe') this.subscribe(wanted);
    else this.unsubscribe(wanted);
  }

  end(): void {
    for (const { channel, market } of this.followed.values()) {
      this.channels.product(market).unfollow(channel, this.connection);
    }
    this.followed.clear();
  }

  private subscribe(wanted: readonly Subscription[]): void {
    const added = new Map(wanted.map((each) => [keyOf(each), each]));
    for (const key of this.followed.keys()) added.delete(key);
    if (this.followed.size + added.size > this.maxSubscriptions) {
      this.reject('Failed to subscribe', this.tooMany());
      return;
    }
    for (const [key, each] of added) this.followed.set(key, each);
    this.confirm();
    for (const { channel, market } of added.values()) {
      // Sending the previous channel's snapshot may have exceeded the buffer limit and closed the connection.
      if (this.connection.isOpen) this.channels.product(market).follow(channel, this.connection);
    }
  }

  private unsubscribe(wanted: readonly Subscription[]): void {
    for (const each of wanted) {
      if (!this.followed.delete(keyOf(each))) continue;
      this.channels.product(each.market).unfollow(each.channel, this.connection);
    }
    this.confirm();
  }

  /**
   * Returns the subscriptions that a message names, or an error message. As in Coinbase's legacy feed, which had no
   * channels, subscribing without channels means `full`. Unsubscribing without channels means all channels of the given
   * products, and unsubscribing without products means all products of the given channels.
   */
  private wanted(
    request: Readonly<Record<string, unknown>>,
    type: 'subscribe' | 'unsubscribe',
  ): Subscription[] | string {
    const { channels = type === 'subscribe' ? ['full'] : CHANNELS, product_ids: named } = request;
    const isAll = type === 'unsubscribe' && request.channels !== undefined && named === undefined;
    const products = named ?? (isAll ? this.products() : []);
    if (!Array.isArray(channels) || channels.length === 0) return 'channels must be a non-empty list of channels';
    const wanted: Subscription[] = [];
    for (const entry of channels as readonly unknown[]) {
      const isNamed = typeof entry === 'object' && entry !== null;
      const { name, product_ids: own = products } = (isNamed ? entry : { name: entry }) as Record<string, unknown>;
      const channel = CHANNELS.find((known) => known === name);
      if (channel === undefined)
        return `${shortened(name)} is not a supported channel; use one of ${CHANNELS.join(', ')}`;
      if (!Array.isArray(own) || (own.length === 0 && !isAll))
        return `product_ids must list at least one product for the ${channel} channel`;
      for (const id of own as readonly unknown[]) {
        const market = typeof id === 'string' ? this.exchange.markets.get(id) : undefined;
        if (market === undefined) return `${shortened(id)} is not a valid product`;
        const isImplied = type === 'unsubscribe' && request.channels === undefined;
        if (isImplied && !this.followed.has(keyOf({ channel, market }))) continue;
        // Each channel is combined with each product, so a 16 KiB message could request a million subscriptions.
        if (wanted.length === this.maxSubscriptions) return this.tooMany();
        wanted.push({ channel, market });
      }
    }
    return wanted;
  }

  /** Returns all products that the connection is subscribed to. */
  private products(): string[] {
    return [...new Set(Array.from(this.followed.values(), ({ market }) => market.config.name))];
  }

  private tooMany(): string {
    return `a connection can have at most ${this.maxSubscriptions} subscriptions (one per channel and product)`;
  }

  private confirm(): void {
    const channels = CHANNELS.map((name) => ({
      name,
      product_ids: [...this.followed.values()]
        .filter(({ channel }) => channel === name)
        .map(({ market }) => market.config.name),
    }));
    this.connection.sendJson({
      type: 'subscriptions',
      channels: channels.filter(({ product_ids: ids }) => ids.length > 0),
    });
  }

  private reject(message: string, reason: string): void {
    this.connection.sendJson({ type: 'error', message, reason });
  }
}

function shortened(value: unknown): string {
  return typeof value === 'string' ? value.slice(0, 80) : typeof value;
}

function keyOf({ channel, market }: Subscription): string {
  return `${channel} ${market.config.name}`;
}
