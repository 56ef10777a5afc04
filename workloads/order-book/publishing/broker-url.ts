export type BrokerKind = 'nats' | 'redis' | 'kafka';

const KINDS: Readonly<Record<string, BrokerKind>> = {
  'nats:': 'nats',
  'tls:': 'nats',
  'redis:': 'redis',
  'rediss:': 'redis',
  'kafka:': 'kafka',
  'kafkas:': 'kafka',
};

export function brokerKind({ protocol }: URL): BrokerKind | undefined {
  return KINDS[protocol];
}

export function usesTls({ protocol }: URL): boolean {
  return ['tls:', 'rediss:', 'kafkas:'].includes(protocol);
}

/**
 * Returns why `text` is not a valid broker URL, or undefined if it is. It may list several NATS or Kafka servers,
 * separated by commas.
 */
export function brokerUrlProblem(text: string): string | undefined {
  const urls = text.split(',');
  for (const part of urls) {
    if (!URL.canParse(part)) return `${JSON.stringify(part)} is not a URL`;
    const url = new URL(part);
    const kind = brokerKind(url);
    if (kind === undefined) {
      return `${url.protocol}// is not a supported broker scheme: use nats://, tls:// (NATS), redis://, rediss://, kafka:// or kafkas://`;
    }
    if (url.hostname === '') return `${JSON.stringify(part)} has no host`;
    if (urls.length > 1 && kind === 'redis') return 'multiple server URLs are supported only for NATS and Kafka';
    if (kind === 'kafka' && url.pathname.length > 1) return 'a Kafka URL has no path: specify the topic as the subject';
    if (kind === 'kafka' && urls.some((other) => URL.parse(other)?.protocol !== url.protocol))
      return 'the URLs of Kafka must all begin with kafka://, or all with kafkas://';
  }
  return undefined;
}
