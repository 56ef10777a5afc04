import { jetstream, jetstreamManager, StorageType } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { eventually } from '@sluice/runtime/clock';
import { startNats } from '../../../test-harness/servers/nats.ts';
import type { Engine } from './log-under-test.ts';

const STREAM = 'commands';
const TIMEOUT_MS = 10_000;
const START_MS = 60_000;

/** NATS JetStream with a three-replica stream and `sync_interval: always`. */
export const jetStreamLog: Engine = {
  start: async () => {
    const servers = await startNats(3);
    const urls = servers.map(({ port }) => `127.0.0.1:${port}`);
    const connection = await connect({ servers: urls, reconnectTimeWait: 20, maxReconnectAttempts: -1 });
    // Newly started servers sometimes do not respond to a request, even though they all report that they are healthy.
    await eventually('the stream is created', { limitMs: START_MS }, async () => {
      const manager = await jetstreamManager(connection);
      await manager.streams.add({ name: STREAM, subjects: [STREAM], num_replicas: 3, storage: StorageType.File });
      return true;
    });
    const client = jetstream(connection);
    return {
      write: async (batch) => {
        await client.publish(STREAM, batch, { timeout: TIMEOUT_MS });
      },
      stop: async () => {
        await connection.close();
        await Promise.all(servers.map((server) => server.stop()));
      },
    };
  },
};
