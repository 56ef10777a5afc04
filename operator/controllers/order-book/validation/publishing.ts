import { CA_KEY, CREDENTIALS_KEY, type OrderBook } from '@sluice/api';
import type { Rejection } from '../../framework/acceptance.ts';
import { hasAddresses } from '../spec/settings.ts';

// Checks which Secret keys an order book may send to its broker, and whether the connection must use TLS. See
// docs/development/decisions/0013-required-secret-keys.md.

export const PLAINTEXT = /^(nats|redis|kafka):/;

/** Rejects a stored `spec.publish` without addresses. */
export function missingAddresses({ spec: { publish } }: OrderBook): Rejection | undefined {
  if (publish === undefined || hasAddresses(publish)) return undefined;
  const message =
    'spec.publish.addresses is missing, so no trades are published. Add the URL of the broker, such as "tls://nats.brokers:4222", or remove spec.publish.';
  return { reason: 'AddressesRequired', message };
}

/** Rejects a stored `spec.publish` that the CRD does not accept for a new resource. */
export function publishRejection(book: OrderBook): Rejection | undefined {
  const { credentials, ca, addresses = [], allowPlaintext } = book.spec.publish ?? {};
  if (credentials?.key !== undefined && credentials.key !== CREDENTIALS_KEY) {
    const message = `Secret ${credentials.secretName} must hold the credentials under the key ${CREDENTIALS_KEY}. Add it, then remove spec.publish.credentials.key.`;
    return { reason: 'ConsentRequired', message };
  }
  if (ca?.key !== undefined && ca.key !== CA_KEY) {
    const message = `Secret ${ca.secretName} must hold the certificates under the key ${CA_KEY}. Add it, then remove spec.publish.ca.key.`;
    return { reason: 'ConsentRequired', message };
  }
  const plain = addresses.find((address) => PLAINTEXT.test(address));
  if (plain === undefined || allowPlaintext === true) return missingAddresses(book);
  const message = `Broker address ${plain} does not use TLS, so trades and credentials would be sent unencrypted. Use tls://, rediss:// or kafkas://, or add "allowPlaintext: true" to spec.publish.`;
  return { reason: 'PlaintextNotAllowed', message };
}
