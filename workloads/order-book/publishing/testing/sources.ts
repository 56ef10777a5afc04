import { systemClock as clock, pause } from '@sluice/runtime/clock';
import { Exchange } from '../../exchange/exchange.ts';
import { btc, eth, listing, place } from '../../exchange/testing/command-flow.ts';
import { disk } from '../../log/journal/disk.ts';
import { EventFeed } from '../events/event-feed.ts';
import { EventOutbox } from '../events/event-outbox.ts';
import type { Feed } from '../feed.ts';
import { Outbox } from '../outbox.ts';
import type { OutboxBase } from '../outbox-base.ts';
import { TradeFeed } from '../trade-feed.ts';
import { SYMBOLS, tradeOf, view } from './made-up-trades.ts';

export interface SourceOptions {
  readonly directory: string;
  readonly description: string;
  /** The number of items that the snapshot covers, which journal replay does not produce again. */
  readonly snapshot: number;
  readonly keepBytes: number;
  readonly segmentBytes: number;
  /** Selects an alternative history, which has the same numbers but different content. */
  readonly world: number;
}

/** An outbox and its feed, driven by synthetic items that are numbered from 1. */
export interface Source {
  readonly outbox: OutboxBase;
  readonly feed: Feed;
  /** The position of the outbox before item 1. */
  readonly base: number;
  add(number: number): void;
}

export function tradeSource(options: SourceOptions): Source {
  const outbox = new Outbox({ ...options, disk, pause: () => pause(clock, 10) });
  const exchange = new Exchange();
  const markets = SYMBOLS.map((config) => exchange.addMarket(config));
  for (const [index, market] of markets.entries())
    market.tradeSequence = Math.floor((options.snapshot + 1 - index) / 2);
  exchange.tradeNumber = options.snapshot;
  const listener = outbox.listen(exchange);
  const add = (number: number): void => {
    const { symbol, trade } = tradeOf(number, options.world);
    const market = markets[symbol];
    if (market !== undefined) listener.trade?.(market, trade);
  };
  return { outbox, add, base: 0, feed: new TradeFeed({ ...options, source: outbox.progress, view }) };
}

/** Each item is the only event of an order. */
export function eventSource(options: SourceOptions): Source {
  const outbox = new EventOutbox({ ...options, fileBytes: options.segmentBytes });
  const exchange = new Exchange();
  const add = (number: number) =>
    exchange.apply(place({ clientOrderId: `${number}`, timeMs: 1_000 + options.world }), 1);
  for (const command of listing) exchange.apply(command, 1);
  for (let number = 1; number <= options.snapshot; number++) add(number);
  exchange.listeners.push(outbox.listen(exchange));
  const book = { symbols: [btc, eth], lastRestore: undefined };
  const feed = new EventFeed({ ...options, ...book, clock, source: outbox.progress });
  return { outbox, add, base: listing.length, feed };
}
