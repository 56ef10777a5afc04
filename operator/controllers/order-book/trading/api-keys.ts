import { API_KEY_SECRET_KEY, type OrderBook } from '@sluice/api';
import type { ConditionInput } from '@sluice/runtime';
import { truncateMessage } from '../../sanitize-text.ts';

/** Names the Secret in a `Degraded` condition about the root secret. A member knows only the file. */
export function namingRootSecret(
  { spec }: OrderBook,
  degraded: ConditionInput | undefined,
): ConditionInput | undefined {
  if (spec.apiKeys === undefined || !degraded?.message.includes('SLUICE_API_KEY_SECRET')) return degraded;
  const source = `Check the key ${API_KEY_SECRET_KEY} of Secret ${spec.apiKeys.secretName}.`;
  return { ...degraded, message: truncateMessage(`${source} ${degraded.message}`) };
}
