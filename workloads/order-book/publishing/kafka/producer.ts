import { BROKER_TIMEOUT_MS } from '../broker.ts';
import type { KafkaCluster } from './cluster.ts';
import { type KafkaPartition, only } from './partition.ts';

const TRANSACTION_COORDINATOR = 1;
const ALL_REPLICAS = -1;
/** The broker aborts the transaction of a dead leader after this time, unless a new leader does so first. */
const TRANSACTION_TIMEOUT_MS = 30_000;
/** A request that fails with one of these errors can be repeated safely. */
const COORDINATOR_BUSY = [
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'NOT_COORDINATOR',
  'CONCURRENT_TRANSACTIONS',
];

export interface Producer {
  /** Starts a transaction with one record, and returns its offset. */
  write(text: string): Promise<number>;
  end(outcome: 'commit' | 'abort'): Promise<unknown>;
  /** Keeps the coordinator from closing an idle connection. */
  ping(): Promise<unknown>;
}

/** Takes over the topic's transactional ID, which fences the previous producer and ends its open transaction. */
export async function startProducer(cluster: KafkaCluster, { leader, topic }: KafkaPartition): Promise<Producer> {
  const { api } = cluster;
  const transactionalId = `sluice.${topic}`;
  const { coordinator, producerId, producerEpoch } = await cluster.retry(COORDINATOR_BUSY, async () => {
    const { coordinators } = await api.findCoordinator(leader, TRANSACTION_COORDINATOR, [transactionalId]);
    const coordinator = await cluster.connect(only(coordinators));
    return {
      coordinator,
      ...(await api.initProducerId(coordinator, transactionalId, TRANSACTION_TIMEOUT_MS, -1n, -1)),
    };
  });
  const identity = { transactionalId, producerId, producerEpoch };
  const transaction = { ...identity, verifyOnly: false, topics: [{ name: topic, partitions: [0] }] };
  let written = 0;
  return {
    write: async (text) => {
      await cluster.retry(['CONCURRENT_TRANSACTIONS'], () => api.addPartitionsToTxn(coordinator, [transaction]));
      const sequences = new api.NumericMap([[`${topic}:0`, written++ % 2 ** 31]]);
      const records = [{ topic, partition: 0, value: Buffer.from(text) }];
      const response = await api.produce(leader, ALL_REPLICAS, BROKER_TIMEOUT_MS, records, {
        ...identity,
        sequences,
      });
      if (typeof response === 'boolean') throw new Error('the broker did not acknowledge the record');
      return Number(only(only(response.responses).partitionResponses).baseOffset);
    },
    end: (outcome) => api.endTxn(coordinator, transactionalId, producerId, producerEpoch, outcome === 'commit'),
    ping: () => api.metadata(coordinator, [topic], false),
  };
}
