import { jetstream, jetstreamManager, StorageType } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { eventually } from '@sluice/runtime/clock';
import { startNats } from '../../../hack/brokers/nats.ts';
import type { Engine } from './log-under-test.ts';

const STREAM = 'commands';
/** When the leader dies, a write that it had is tried again after so long. */
const RETRY_MS = 250;
const TIMEOUT_MS = 10_000;
const START_MS = 60_000;

/** NATS JetStream with three replicas of a stream, and `sync_interval: always`. */
export const jetStreamLog: Engine = {
  name: 'NATS JetStream, R3, sync always',
  start: async (takesOver) => {
    const timeout = takesOver ? RETRY_MS : TIMEOUT_MS;
    const servers = await startNats(3);
    const urls = servers.map(({ port }) => `127.0.0.1:${port}`);
    const connection = await connect({ servers: urls, reconnectTimeWait: 20, maxReconnectAttempts: -1 });
    // Servers that have just started now and then leave a request without an answer, though each says that it is healthy.
    const manager = await eventually('the stream is made', { limitMs: START_MS }, async () => {
      const made = await jetstreamManager(connection);
      await made.streams.add({ name: STREAM, subjects: [STREAM], num_replicas: 3, storage: StorageType.File });
      return made;
    });
    const client = jetstream(connection);
    return {
      write: async (batch) => {
        await client.publish(STREAM, batch, { timeout });
      },
      killLeader: async () => {
        const { cluster } = await manager.streams.info(STREAM);
        // Server `n0` is the first.
        await servers[Number(cluster?.leader?.slice(1))]?.kill();
      },
      stop: async () => {
        await connection.close();
        await Promise.all(servers.map((server) => server.stop()));
      },
    };
  },
};
