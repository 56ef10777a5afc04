import type { Connection } from '@platformatic/kafka';
import type { KafkaCluster } from './cluster.ts';
import { type CommittedRecord, committedRecords } from './committed-records.ts';
import type { TopicSettings } from './topic-settings.ts';

const READ_UNCOMMITTED = 0;
const READ_COMMITTED = 1;
const EARLIEST = -2n;
const LATEST = -1n;
/** The protocol's value for an ID or epoch that is not given. */
const NONE = -1;
const TOPIC_RESOURCE = 2;
const FETCH_BYTES = 1 << 20;

/** The only partition of a topic. Reads use the topic's ID, so they fail if the topic is replaced. */
export class KafkaPartition {
  readonly leader: Connection;
  readonly topic: string;
  private readonly api: KafkaCluster['api'];
  private readonly topicId: string;

  private constructor({ api }: KafkaCluster, leader: Connection, topic: string, topicId: string) {
    this.api = api;
    this.leader = leader;
    this.topic = topic;
    this.topicId = topicId;
  }

  /** Connects to the leader of the partition. It never creates the topic. */
  static async open(cluster: KafkaCluster, topic: string): Promise<KafkaPartition> {
    const { brokers, topics } = await cluster.api.metadata(await cluster.bootstrap(), [topic], false);
    const { partitions, topicId } = only(topics);
    const leaderId = partitions.find(({ partitionIndex }) => partitionIndex === 0)?.leaderId;
    const leader = brokers.find(({ nodeId }) => nodeId === leaderId);
    if (leader === undefined) throw new Error(`topic ${topic} has no leader`);
    return new KafkaPartition(cluster, await cluster.connect(leader), topic, topicId);
  }

  async settings(): Promise<TopicSettings> {
    const { api, leader, topic } = this;
    const { topics } = await api.metadata(leader, [topic], false);
    const { results } = await api.describeConfigs(leader, [{ resourceType: TOPIC_RESOURCE, resourceName: topic }]);
    const { partitions } = only(topics);
    const configs = Object.fromEntries(only(results).configs.map(({ name, value }) => [name, value ?? '']));
    return { topic, configs, partitions: partitions.length, replicas: only(partitions).replicaNodes.length };
  }

  /** Returns the oldest offset, the offset of the first open transaction or else the end, and the end. */
  async offsets(): Promise<{ start: number; stable: number; end: number }> {
    const [start, stable, end] = await Promise.all([
      this.offset(READ_COMMITTED, EARLIEST),
      this.offset(READ_COMMITTED, LATEST),
      this.offset(READ_UNCOMMITTED, LATEST),
    ]);
    return { start, stable, end };
  }

  /** Reads committed records from offset `from` on, and waits up to `waitMs` at the end. Continue at offset `next`. */
  async read(from: number, waitMs = 0): Promise<{ records: CommittedRecord[]; next: number; hasMore: boolean }> {
    const epochs = { currentLeaderEpoch: NONE, lastFetchedEpoch: NONE };
    const partitions = [{ ...epochs, partition: 0, fetchOffset: BigInt(from), partitionMaxBytes: FETCH_BYTES }];
    const topics = [{ topicId: this.topicId, partitions }];
    const { responses } = await this.api.fetch(
      this.leader,
      waitMs,
      1,
      FETCH_BYTES,
      READ_COMMITTED,
      0,
      NONE,
      topics,
      [],
      '',
    );
    const partition = responses[0]?.partitions[0];
    // A broker that enforces a quota responds without the partition, and delays the next request.
    if (partition === undefined) return { records: [], next: from, hasMore: true };
    const batches = partition.records ?? [];
    const last = batches.at(-1);
    const next = last === undefined ? from : Number(last.firstOffset) + last.lastOffsetDelta + 1;
    const records = committedRecords(batches, partition.abortedTransactions ?? []).filter(
      ({ offset }) => offset >= from,
    );
    return { records, next, hasMore: next < partition.lastStableOffset };
  }

  /** Returns the last committed record in a range of stable offsets. Any number of aborted ones can follow it. */
  async lastBetween(start: number, end: number): Promise<CommittedRecord | undefined> {
    let last: CommittedRecord | undefined;
    for (let to = end, width = 2; last === undefined && to > start; to -= width, width *= 2) {
      for (let from = Math.max(start, to - width); from < to; ) {
        const { records, next, hasMore } = await this.read(from);
        if (next < to && !hasMore) throw new Error(`topic ${this.topic} lost records while it was read`);
        last = records.findLast(({ offset }) => offset < end) ?? last;
        from = next;
      }
    }
    return last;
  }

  private async offset(isolation: number, timestamp: bigint): Promise<number> {
    const partitions = [{ partitionIndex: 0, currentLeaderEpoch: NONE, timestamp }];
    const { topics } = await this.api.listOffsets(this.leader, NONE, isolation, [{ name: this.topic, partitions }]);
    return Number(only(only(topics).partitions).offset);
  }
}

/** Returns the result for the one topic, partition or key of a request. */
export function only<T>([result]: readonly T[]): T {
  if (result === undefined) throw new Error('the response of the broker is empty');
  return result;
}
