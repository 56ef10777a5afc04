import type { Broker, BrokerOptions, StreamName } from './broker.ts';
import { brokerKind } from './broker-url.ts';
import { connectJetStream } from './jetstream.ts';
import { connectKafka } from './kafka/session.ts';
import { connectRedis } from './redis.ts';

/** The configuration of a broker client, as plain data that can be passed to a worker thread. */
export interface BrokerTarget extends Omit<BrokerOptions, 'url' | 'hosts' | 'content'> {
  readonly url: string;
}

const adapters = {
  nats: { noun: 'subject', connect: connectJetStream },
  kafka: { noun: 'topic', connect: connectKafka },
  redis: { noun: 'stream', connect: connectRedis },
};

/** Creates a client for a stream at `target.url`, which must have been validated with `brokerUrlProblem`. */
export function createBroker(target: BrokerTarget, content: StreamName = 'trades'): Broker {
  const urls = target.url.split(',').map((text) => new URL(text));
  const [url] = urls;
  const kind = url === undefined ? undefined : brokerKind(url);
  if (url === undefined || kind === undefined) throw new Error('the broker URL has an unsupported scheme');
  const hosts = urls.map(({ host }) => host);
  const { noun, connect } = adapters[kind];
  return {
    kind,
    description: `${noun} ${target.subject} of ${url.protocol}//${hosts.join(',')}`,
    connect: (signal) => connect({ ...target, url, hosts, content }, signal),
  };
}
