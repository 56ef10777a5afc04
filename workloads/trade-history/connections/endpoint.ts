import { readFile } from 'node:fs/promises';
import type { BrokerAccess } from '@sluice/order-book/streams';

/** A NATS, Redis or Kafka server, with the paths of its secrets. */
export interface Endpoint {
  /** Several NATS or Kafka servers are separated by commas. */
  readonly url: string;
  readonly credentials?: string | undefined;
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

export function firstUrlOf({ url }: Endpoint): URL {
  return new URL(url.split(',')[0] ?? '');
}

/** Reads the secrets. It is called for every connection, so a rotated Secret needs no restart. */
export async function readAccess(endpoint: Endpoint): Promise<BrokerAccess> {
  const paths = [endpoint.credentials, endpoint.ca, endpoint.cert, endpoint.key];
  const [credentials, ca, cert, key] = await Promise.all(paths.map((path) => path && readFile(path, 'utf8')));
  const hosts = endpoint.url.split(',').map((text) => new URL(text).host);
  return {
    url: firstUrlOf(endpoint),
    hosts,
    credentials,
    ca,
    clientCertificate: cert && key ? { cert, key } : undefined,
  };
}
