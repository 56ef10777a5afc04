import type { OrderBook } from '@sluice/api';
import { leaderReport, publishErrors } from '@sluice/contract';
import type { ConditionInput } from '@sluice/runtime';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Report } from '../members/leader-report.ts';
import type { Observed } from '../observed.ts';
import { brokerSecrets } from '../spec/secret-mounts.ts';
import { missingAddresses, PLAINTEXT, publishRejection } from '../validation/publishing.ts';

const reasons: Readonly<Record<string, string>> = {
  [publishErrors.unavailable]: 'BrokerUnreachable',
  [publishErrors.secret]: 'SecretMissing',
  [publishErrors.secretFormat]: 'SecretUnfit',
  [publishErrors.stream]: 'StreamUnfit',
  [publishErrors.foreign]: 'StreamForeign',
  [publishErrors.differs]: 'StreamDiffers',
  [publishErrors.ahead]: 'StreamAhead',
  [publishErrors.gap]: 'StreamGap',
  [publishErrors.outbox]: 'OutboxFailed',
};

/** Returns the `Published` condition. `report` must come from a leader that runs the current spec. */
export function published(book: OrderBook, report: Report | undefined): ConditionInput | undefined {
  const { publish } = book.spec;
  if (publish === undefined) return undefined;
  const type = 'Published';
  const incomplete = missingAddresses(book);
  if (incomplete !== undefined) return { type, status: 'False', ...incomplete };
  const { publication } = report ?? {};
  if (publication === undefined) {
    const message = 'Waiting for the leader to report whether the message broker is accepting trades.';
    return { type, status: 'Unknown', reason: 'NotReported', message };
  }
  const { state, waiting, sentence } = publication;
  const { accountEvents } = publish;
  if (state === 'ok') {
    const events = accountEvents === undefined ? '' : `, and account events to ${accountEvents.subject},`;
    const message = `Trades are published to ${publish.subject}${events} at ${publish.addresses.join(', ')}.`;
    return { type, status: 'True', reason: 'BrokerTakesTrades', message };
  }
  const why = state === publishErrors.secret ? missingSecret(book, sentence) : `${state}: ${sentence}`;
  const message = truncateMessage(`${backlog(waiting)}. ${why}`);
  return { type, status: 'False', reason: reasons[state] ?? 'NotPublished', message };
}

function backlog(waiting: string): string {
  if (waiting === '0') return 'No trades are waiting to be published';
  return waiting === '1' ? '1 trade is waiting to be published' : `${waiting} trades are waiting to be published`;
}

/** Describes the missing credentials by Secret name and key, as in the spec. The order book reports only file paths. */
function missingSecret(book: OrderBook, sentence: string): string {
  const secrets = brokerSecrets(book).flat();
  const mentioned = secrets.filter(({ file }) => sentence.includes(file));
  const missing = (mentioned.length > 0 ? mentioned : secrets).map(
    ({ secretName, key }) => `Secret ${secretName} does not exist or has no key ${key}`,
  );
  return `${missing.join('; ')}. Publishing starts within two minutes after you add the key.`;
}

/** Reports whether trades and credentials are sent securely. Undefined if `spec.publish` is absent or rejected. */
export function publishingSecure(book: OrderBook): ConditionInput | undefined {
  const { publish } = book.spec;
  if (publish === undefined || publishRejection(book) !== undefined) return undefined;
  const type = 'PublishingSecure';
  if (publish.addresses.some((address) => PLAINTEXT.test(address))) {
    const message =
      'Trades and credentials are sent to the broker unencrypted because spec.publish.allowPlaintext is true.';
    return { type, status: 'False', reason: 'PlaintextAllowed', message };
  }
  const message = 'The connection to the broker uses TLS, and its certificate is verified.';
  return { type, status: 'True', reason: 'TLS', message };
}

/** Reports the settings of Kafka's topics. The leader's Lease describes the current ones only while it publishes. */
export function publishingDurable({ book, lease }: Observed, published?: ConditionInput): ConditionInput | undefined {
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
