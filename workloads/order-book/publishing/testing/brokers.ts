import { startKafka } from '../../../../test-harness/servers/kafka.ts';
import { startNats } from '../../../../test-harness/servers/nats.ts';
import { startRedis } from '../../../../test-harness/servers/redis.ts';
import type { BrokerServer } from '../../../../test-harness/servers/server.ts';
import type { BrokerKind } from '../broker-url.ts';

/** Starts a single server of each kind of broker. */
export const startBrokerOf: Readonly<Record<BrokerKind, () => Promise<BrokerServer>>> = {
  nats: async () => (await startNats())[0],
  redis: () => startRedis(),
  kafka: async () => (await startKafka())[0],
};
