import type { OrderBook } from '@sluice/api';
import { leaderReport } from '@sluice/contract';
import type { ConditionInput, Lease } from '@sluice/runtime';
import { truncateMessage } from '../../sanitize-text.ts';

/**
 * Returns the `PublishingDurable` condition, or undefined for a broker other than Kafka. The leader's Lease describes
 * the topics of the current spec only while `published` is true.
 */
export function publishingDurable(
  book: OrderBook,
  lease: Lease | undefined,
  published: ConditionInput | undefined,
): ConditionInput | undefined {
  if (book.spec.publish?.type !== 'Kafka') return undefined;
  const type = 'PublishingDurable';
  if (published?.status !== 'True') {
    const message = 'Waiting for the leader to publish and to report the settings of the topics.';
    return { type, status: 'Unknown', reason: 'NotReported', message };
  }
  const { publishRisk } = leaderReport.read(lease);
  if (publishRisk === undefined) {
    const message = 'At least two Kafka brokers store each record before it is acknowledged.';
    return { type, status: 'True', reason: 'TopicsReplicated', message };
  }
  const message = `${truncateMessage(publishRisk)} A broker failure can lose acknowledged records. In Kafka, give each topic 3 replicas, min.insync.replicas=2 and unclean.leader.election.enable=false.`;
  return { type, status: 'False', reason: 'UnsafeTopicSettings', message };
}
