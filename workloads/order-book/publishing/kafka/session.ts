import { isDeepStrictEqual } from 'node:util';
import { CodedError } from '@sluice/kit';
import { type Clock, pause, systemClock } from '@sluice/runtime/clock';
import { errors } from '../../errors.ts';
import { BROKER_TIMEOUT_MS, type BrokerOptions, type BrokerSession, createAppendQueue, textOf } from '../broker.ts';
import { hasErrorCode, rethrowWithCauses } from './client-errors.ts';
import { KafkaCluster } from './cluster.ts';
import { KafkaPartition } from './partition.ts';
import { type Producer, startProducer } from './producer.ts';
import { newTopicConfigs, requireFitTopic, riskOf, sizeLimitOf } from './topic-settings.ts';

/** How often a leader checks its connections and the settings of the topic. */
const CHECK_MS = 5_000;
/** A record and the marker that commits it. */
const OFFSETS_PER_MESSAGE = 2;
/** What the brokers report until all have learned of a new topic or leader. */
const TOPIC_NOT_READY = ['UNKNOWN_TOPIC_OR_PARTITION', 'LEADER_NOT_AVAILABLE', 'NOT_LEADER_OR_FOLLOWER'];

/**
 * Kafka has no conditional append. Each message is therefore a transaction, which is committed only if its record
 * received the expected offset. See docs/development/decisions/0007-trade-outbox.md.
 */
export async function connectKafka(
  options: BrokerOptions,
  signal: AbortSignal,
  clock: Clock = systemClock,
): Promise<BrokerSession> {
  const cluster = await KafkaCluster.create(options, clock);
  signal.addEventListener('abort', () => cluster.close());
  try {
    await ensureTopic(cluster, options);
    return await cluster.retry(TOPIC_NOT_READY, () => openSession(cluster, options.subject, clock));
  } catch (error) {
    cluster.close();
    return rethrowWithCauses(error);
  }
}

async function ensureTopic(cluster: KafkaCluster, { subject, replicas, maxBytes }: BrokerOptions): Promise<void> {
  const connection = await cluster.bootstrap();
  try {
    await cluster.api.metadata(connection, [subject], false);
    return;
  } catch (error) {
    if (!hasErrorCode(error, 'UNKNOWN_TOPIC_OR_PARTITION')) throw error;
  }
  const { brokers, controllerId } = await cluster.api.metadata(connection, [], false);
  const address = brokers.find(({ nodeId }) => nodeId === controllerId);
  const controller = address === undefined ? connection : await cluster.connectOnce(address);
  const configs = Object.entries(newTopicConfigs(replicas, maxBytes)).map(([name, value]) => ({ name, value }));
  const topic = { name: subject, numPartitions: 1, replicationFactor: replicas, assignments: [], configs };
  await cluster.api.createTopics(controller, [topic], BROKER_TIMEOUT_MS, false).catch((error) => {
    if (!hasErrorCode(error, 'TOPIC_ALREADY_EXISTS')) throw error;
  });
}

async function openSession(cluster: KafkaCluster, topic: string, clock: Clock): Promise<BrokerSession> {
  const partition = await KafkaPartition.open(cluster, topic);
  const settings = await partition.settings();
  requireFitTopic(settings);
  const { start, stable, end } = await partition.offsets();
  const last = await partition.lastBetween(start, stable);
  const limit = sizeLimitOf(settings);
  const enqueue = createAppendQueue();
  let producer: Producer | undefined;
  let expected = stable;

  const untilSettingsChange = async (): Promise<void> => {
    do {
      await pause(clock, CHECK_MS, cluster.signal);
      await producer?.ping();
    } while (isDeepStrictEqual(await partition.settings(), settings));
  };
  const claim = async (): Promise<void> => {
    producer = await startProducer(cluster, partition);
    expected = await cluster.retryIf(
      (error) => error instanceof CodedError,
      () => stableEndOf(partition),
    );
    if (expected < stable || (await partition.lastBetween(stable, expected)) !== undefined)
      throw new Error('the topic changed before its previous producer was fenced');
  };
  const append = async (text: string): Promise<void> => {
    if (producer === undefined) throw new Error('the topic has not been claimed');
    const offset = await producer.write(text);
    const isNext = offset === expected;
    await producer.end(isNext ? 'commit' : 'abort');
    if (!isNext) throw new Error(`the topic ends at offset ${offset}, not at ${expected}`);
    expected += OFFSETS_PER_MESSAGE;
  };
  return {
    end: last?.text ?? 0,
    isCommitting: stable < end,
    risk: riskOf(settings),
    // The next session reports the new settings, or the error.
    lost: untilSettingsChange().catch(() => undefined),
    limit: () => limit,
    claim: () => claim().catch(rethrowWithCauses),
    append: (message) => {
      const text = textOf(message);
      return enqueue(() => append(text).catch(rethrowWithCauses));
    },
    close: async () => cluster.close(),
  };
}

async function stableEndOf(partition: KafkaPartition): Promise<number> {
  const { stable, end } = await partition.offsets();
  if (stable === end) return end;
  const message = `Cannot publish to topic ${partition.topic}: an open transaction at offset ${stable} hides later records from consumers. Stop other producers of the topic, or abort a hanging transaction with kafka-transactions.sh.`;
  throw new CodedError(errors.publishForeign, message);
}
