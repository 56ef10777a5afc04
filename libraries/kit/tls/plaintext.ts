import { isLoopback } from '../http/listen-address.ts';

/** Each scheme without TLS, and its counterpart with TLS. */
const TLS_SCHEMES: Readonly<Record<string, string>> = {
  'http:': 'https:',
  'kafka:': 'kafkas:',
  'nats:': 'tls:',
  'redis:': 'rediss:',
};

/**
 * The rule for connections to stores, brokers and other Sluice programs: off loopback, they use verified TLS unless the
 * user allows plaintext. Returns why one of `urls` needs `consent`, without quoting its password.
 */
export function plaintextProblem(urls: readonly string[], consent: string): string | undefined {
  for (const text of urls) {
    const url = URL.parse(text.trim());
    const secure = url && TLS_SCHEMES[url.protocol];
    if (secure && !isLoopback(url.hostname))
      return `data and credentials would be sent to ${url.host} unencrypted: use ${secure}//, or set ${consent}`;
  }
  return undefined;
}
