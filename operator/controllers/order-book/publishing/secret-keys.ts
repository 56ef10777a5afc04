import { CA_KEY, CREDENTIALS_KEY, type OrderBook } from '@sluice/api';
import { bookVariables } from '@sluice/contract';
import type { ConditionInput, StatefulSet } from '@sluice/runtime';
import { requestedImage, workloadContainer } from '../../children/workload-container.ts';
import type { Rejection } from '../../framework/acceptance.ts';
import { environment, hasAddresses, secretsVolume } from '../settings.ts';

// Checks which Secret keys an order book may send to its broker, and whether the connection must use TLS. See
// docs/development/decisions/0013-required-secret-keys.md.

type PodSpec = NonNullable<NonNullable<StatefulSet['spec']>['template']['spec']>;

/** Rejects a `spec.publish` that was stored under the first schema, which had no addresses. */
export function missingAddresses({ spec: { publish } }: OrderBook): Rejection | undefined {
  if (publish === undefined || hasAddresses(publish)) return undefined;
  const message =
    'spec.publish.addresses is missing, so no trades are published. Add the URL of the broker, such as "tls://nats.brokers:4222", or remove spec.publish.';
  return { reason: 'AddressesRequired', message };
}

/** Reports a `spec.publish` that only an earlier schema accepted, with the change that the current one requires. */
export function outdatedPublish(book: OrderBook): Rejection | undefined {
  const { credentials, ca, addresses = [], allowPlaintext } = book.spec.publish ?? {};
  if (credentials?.key !== undefined && credentials.key !== CREDENTIALS_KEY) {
    const message = `Secret ${credentials.secretName} must hold the credentials under the key ${CREDENTIALS_KEY}. Add it, then remove spec.publish.credentials.key.`;
    return { reason: 'ConsentRequired', message };
  }
  if (ca?.key !== undefined && ca.key !== CA_KEY) {
    const message = `Secret ${ca.secretName} must hold the certificates under the key ${CA_KEY}. Add it, then remove spec.publish.ca.key.`;
    return { reason: 'ConsentRequired', message };
  }
  const plain = addresses.find((address) => /^(nats|redis|kafka):/.test(address));
  if (plain === undefined || allowPlaintext === true) return undefined;
  const message = `Broker address ${plain} does not use TLS, so trades and credentials would be sent unencrypted. Use tls://, rediss:// or kafkas://, or add "allowPlaintext: true" to spec.publish.`;
  return { reason: 'PlaintextNotAllowed', message };
}

/** Reports whether the live StatefulSet already has the broker and the Secrets that the spec names. */
function publishesAlready(book: OrderBook, statefulSet: StatefulSet | undefined): boolean {
  const pod = statefulSet?.spec?.template.spec;
  const { volumes } = secretsVolume(book);
  return pod !== undefined && brokerIn(environment(book), volumes) === brokerIn(envOf(statefulSet), pod.volumes);
}

function envOf(statefulSet: StatefulSet | undefined) {
  return workloadContainer(statefulSet)?.env ?? [];
}

function brokerIn(env: ReturnType<typeof envOf>, volumes: PodSpec['volumes']): string {
  const url = env.find(({ name }) => name === bookVariables.publish)?.value;
  const sources = volumes?.find(({ name }) => name === 'broker')?.projected?.sources ?? [];
  const secrets = sources.map(({ secret }) => [secret?.name, secret?.items?.map(({ key, path }) => [key, path])]);
  return JSON.stringify([url, secrets]);
}

/**
 * Rejects an incomplete or outdated `spec.publish`. `image` is the desired image. An outdated spec is tolerated while
 * the broker, the Secrets and the image stay the same. Otherwise, as for a new resource, it must be corrected first,
 * because a newer image would not publish and trades would accumulate.
 */
export function publishRejection(
  book: OrderBook,
  statefulSet: StatefulSet | undefined,
  image: string | undefined,
): Rejection | undefined {
  const outdated = outdatedPublish(book);
  const incomplete = missingAddresses(book);
  if (incomplete !== undefined) return incomplete;
  const isKept = publishesAlready(book, statefulSet) && image === requestedImage(statefulSet);
  return isKept ? undefined : outdated;
}

/**
 * Returns the `PublishingSecure` condition, which reports whether trades and credentials are sent securely. Returns
 * undefined if publishing is not configured.
 */
export function publishingSecure(book: OrderBook): ConditionInput | undefined {
  const { publish } = book.spec;
  if (!hasAddresses(publish)) return undefined;
  const type = 'PublishingSecure';
  const outdated = outdatedPublish(book);
  if (outdated !== undefined) {
    const message = `${outdated.message} Until then, a running order book continues to publish with its current settings and image.`;
    return { type, status: 'False', reason: outdated.reason, message };
  }
  if (publish.allowPlaintext === true && publish.addresses.some((address) => /^(nats|redis|kafka):/.test(address))) {
    const message =
      'Trades and credentials are sent to the broker unencrypted because spec.publish.allowPlaintext is true.';
    return { type, status: 'False', reason: 'PlaintextAllowed', message };
  }
  return {
    type,
    status: 'True',
    reason: 'TLS',
    message: 'The connection to the broker uses TLS, and its certificate is verified.',
  };
}
