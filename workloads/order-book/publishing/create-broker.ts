import type { Broker, BrokerOptions, Connection, OpenSession, TradeStream } from './broker.ts';
import { brokerKind } from './broker-url.ts';
import { createJetStream, openJetStreamTrades } from './jetstream.ts';
import { createRedis, openRedisTrades } from './redis.ts';

/** The configuration of a broker client, as plain data that can be passed to a worker thread. */
export interface BrokerTarget extends Omit<BrokerOptions, 'url' | 'hosts'> {
  readonly url: string;
}

export const openTradeSession: OpenSession<TradeStream> = { nats: openJetStreamTrades, redis: openRedisTrades };

/** Creates a client for the trades at `target.url`, which must have been validated with `brokerUrlProblem`. */
export function createBroker(target: BrokerTarget): Broker {
  return createBrokerOf(openTradeSession, target);
}

/** Like `createBroker`, for the kind of stream that `open` opens. */
export function createBrokerOf<Stream>(open: OpenSession<Stream>, target: BrokerTarget): Broker<Stream & Connection> {
  const urls = target.url.split(',').map((text) => new URL(text));
  const [url] = urls;
  const kind = url === undefined ? undefined : brokerKind(url);
  if (url === undefined || kind === undefined) throw new Error('the broker URL is not a NATS or Redis URL');
  const options = { ...target, url, hosts: urls.map(({ host }) => host) };
  return kind === 'nats' ? createJetStream(options, open.nats) : createRedis(options, open.redis);
}
