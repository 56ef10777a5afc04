import type { OrderBook } from '@sluice/api';
import { publishErrors } from '@sluice/contract';
import type { ConditionInput } from '@sluice/runtime';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Report } from '../members/members.ts';
import { secretsOf } from '../settings.ts';
import { missingAddresses } from './secret-keys.ts';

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

/**
 * Returns the `Published` condition, or undefined without `spec.publish`. `report` must come from a leader that runs
 * the current spec.
 */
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
  return {
    type,
    status: 'False',
    reason: reasons[state] ?? 'NotPublished',
    message: truncateMessage(`${backlog(waiting)}. ${why}`),
  };
}

function backlog(waiting: string): string {
  if (waiting === '0') return 'No trades are waiting to be published';
  return waiting === '1' ? '1 trade is waiting to be published' : `${waiting} trades are waiting to be published`;
}

/** Describes the missing credentials by Secret name and key, as in the spec. The order book reports only file paths. */
function missingSecret(book: OrderBook, sentence: string): string {
  const secrets = secretsOf(book);
  const named = secrets.filter(({ file }) => sentence.includes(file));
  const missing = (named.length > 0 ? named : secrets).map(
    ({ secretName, key }) => `Secret ${secretName} does not exist or has no key ${key}`,
  );
  return `${missing.join('; ')}. Publishing starts within two minutes after you add the key.`;
}
