import { startKafka } from '../../../../hack/test/servers/kafka.ts';
import { startNats } from '../../../../hack/test/servers/nats.ts';
import { startRedis } from '../../../../hack/test/servers/redis.ts';
import type { BrokerServer } from '../../../../hack/test/servers/server.ts';
import type { BrokerKind } from '../broker-url.ts';

/** Starts a single server of each kind of broker. */
export const startBrokerOf: Readonly<Record<BrokerKind, () => Promise<BrokerServer>>> = {
  nats: async () => (await startNats())[0] as BrokerServer,
  redis: () => startRedis(),
  kafka: async () => (await startKafka())[0],
};
