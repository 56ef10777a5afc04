import { CA_KEY, CREDENTIALS_KEY, type OrderBook } from '@sluice/api';
import { bookVariables } from '@sluice/contract';
import type { ConditionInput, StatefulSet } from '@sluice/runtime';
import type { Rejection } from '../children/acceptance.ts';
import { environment, secretsVolume } from './settings.ts';

// Which Secret a book may send to its broker, and over what. Docs: docs/development/decisions/0013-secrets-consent-by-key.md.

type PodSpec = NonNullable<NonNullable<StatefulSet['spec']>['template']['spec']>;

/** What spec.publish asks for in a way that was taken once and is not any more, and how it is said today. */
export function outdatedPublish({ spec: { publish } }: OrderBook): Rejection | undefined {
  const { credentials, ca, addresses = [], allowPlaintext } = publish ?? {};
  if (credentials?.key !== undefined && credentials.key !== CREDENTIALS_KEY) {
    const message = `Secret ${credentials.secretName} must hold the credentials under the key ${CREDENTIALS_KEY}. Add it, then remove spec.publish.credentials.key.`;
    return { reason: 'ConsentRequired', message };
  }
  if (ca?.key !== undefined && ca.key !== CA_KEY) {
    const message = `Secret ${ca.secretName} must hold the certificates under the key ${CA_KEY}. Add it, then remove spec.publish.ca.key.`;
    return { reason: 'ConsentRequired', message };
  }
  const plain = addresses.find((address) => /^(nats|redis):/.test(address));
  if (plain === undefined || allowPlaintext === true) return undefined;
  const message = `${plain} has no TLS, and trades and credentials are sent in clear. Use tls:// or rediss://, or add "allowPlaintext: true" to spec.publish.`;
  return { reason: 'PlaintextNotAllowed', message };
}

/** Whether the pods were told this broker and these Secrets already, by an operator that took them. */
export function publishesAlready(book: OrderBook, statefulSet: StatefulSet | undefined): boolean {
  const pod = statefulSet?.spec?.template.spec;
  const { volumes } = secretsVolume(book);
  return pod !== undefined && brokerIn(environment(book), volumes) === brokerIn(envOf(pod), pod.volumes);
}

function envOf(pod: PodSpec) {
  return pod.containers[0]?.env ?? [];
}

function brokerIn(env: ReturnType<typeof envOf>, volumes: PodSpec['volumes']): string {
  const url = env.find(({ name }) => name === bookVariables.publish)?.value;
  const sources = volumes?.find(({ name }) => name === 'broker')?.projected?.sources ?? [];
  const secrets = sources.map(({ secret }) => [secret?.name, secret?.items?.map(({ key, path }) => [key, path])]);
  return JSON.stringify([url, secrets]);
}

/**
 * `image`: the one that is to run. What runs goes on with the program that it was started with. A new resource, another broker or another
 * program has to say what is required first: a newer program would not publish, and trades would pile up.
 */
export function consentRejection(
  book: OrderBook,
  statefulSet: StatefulSet | undefined,
  image: string | undefined,
): Rejection | undefined {
  const outdated = outdatedPublish(book);
  const isKept = publishesAlready(book, statefulSet) && image === imageIn(statefulSet);
  return isKept ? undefined : outdated;
}

function imageIn(statefulSet: StatefulSet | undefined): string | undefined {
  return statefulSet?.spec?.template.spec?.containers[0]?.image;
}

/** How trades and credentials travel; undefined when nothing is published. */
export function publishingSecure(book: OrderBook): ConditionInput | undefined {
  const { publish } = book.spec;
  if (publish === undefined) return undefined;
  const type = 'PublishingSecure';
  const outdated = outdatedPublish(book);
  if (outdated !== undefined) {
    const message = `${outdated.message} Until then a book that publishes goes on as it is, and its pods keep their image.`;
    return { type, status: 'False', reason: outdated.reason, message };
  }
  if (publish.allowPlaintext === true && publish.addresses.some((address) => /^(nats|redis):/.test(address))) {
    const message = 'Trades and credentials are sent in clear: spec.publish.allowPlaintext says so.';
    return { type, status: 'False', reason: 'PlaintextAllowed', message };
  }
  return {
    type,
    status: 'True',
    reason: 'TLS',
    message: 'The connection to the broker uses TLS, and its certificate is verified.',
  };
}
