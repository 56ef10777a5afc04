import { createCommand } from '@sluice/kit';
import { expect, it, vi } from 'vitest';
import { addPublishOptions, type PublishFlags, publishFromOptions } from './flags.ts';

function read(...args: string[]): ReturnType<typeof publishFromOptions> {
  const command = addPublishOptions(createCommand('test', '', '1'));
  return publishFromOptions(command.parse(args, { from: 'user' }).opts<PublishFlags>());
}

it('without --publish nothing is published', () => {
  expect(read()).toBeUndefined();
});

it('applies the broker defaults, and accepts a credentials file that does not exist yet', () => {
  expect(read('--publish', 'tls://a:4222,tls://b:4222', '--publish-credentials', '/nowhere/login')).toEqual({
    target: {
      url: 'tls://a:4222,tls://b:4222',
      subject: 'trades',
      credentialsFile: '/nowhere/login',
      caFile: undefined,
      replicas: 1,
      maxBytes: 1_073_741_824,
      maxTrades: 4_668_442,
    },
    maxOutboxBytes: 1_073_741_824,
    keepBytes: 67_108_864,
  });
});

it.each([
  [['--publish', 'amqp://a'], '--publish: amqp:// is not a supported broker scheme'],
  [['--publish', 'kafka://a:9092'], 'would be sent to a:9092 unencrypted'],
  [['--publish', 'kafka://localhost,kafkas://b'], 'must all begin with kafka://, or all with kafkas://'],
  [['--publish', 'kafkas://a/trades'], 'specify the topic as the subject'],
  [['--publish', 'tls://a,kafkas://b'], 'must all begin with kafka://, or all with kafkas://'],
  [['--publish', 'localhost'], '--publish: "localhost" is not a URL'],
  [['--publish', 'nats://'], '--publish: "nats://" has no host'],
  [['--publish', 'redis://a,redis://b'], '--publish: multiple server URLs are supported only for NATS'],
  [['--publish', 'tls://a', '--publish-subject', 'trades.*'], '--publish-subject must consist of dot-separated tokens'],
  [
    ['--publish', 'nats://a:4222'],
    'credentials would be sent to a:4222 unencrypted: use tls://, or set --publish-allow-plaintext',
  ],
  [['--publish', 'redis://u:secret@a'], 'would be sent to a unencrypted'],
  [['--publish', 'tls://a,nats://b'], 'would be sent to b unencrypted'],
  [['--publish', 'rediss://a', '--publish-cert', 'c'], 'requires both --publish-cert and --publish-key'],
  [['--publish', 'rediss://a', '--publish-key', 'k'], 'requires both --publish-cert and --publish-key'],
  [['--publish', 'redis://localhost', '--publish-cert', 'c', '--publish-key', 'k'], '--publish-cert requires TLS'],
])('%j is rejected', (args, message) => {
  expect(() => read(...args)).toThrow(message);
});

it('a plaintext broker must be on loopback or explicitly allowed', () => {
  for (const [value, message] of [
    ['false', 'would be sent to a:4222 unencrypted'],
    ['no', 'It must be true or false.'],
  ] as const) {
    vi.stubEnv('SLUICE_PUBLISH_ALLOW_PLAINTEXT', value);
    expect(() => read('--publish', 'nats://a:4222')).toThrow(message);
  }
  vi.unstubAllEnvs();
  expect(read('--publish', 'nats://127.0.0.1:4222,nats://localhost')?.target.url).toContain('127.0.0.1');
  expect(read('--publish', 'redis://[::1]:6379')?.target.url).toContain('::1');
  expect(read('--publish', 'nats://a:4222', '--publish-allow-plaintext')?.target.url).toBe('nats://a:4222');
});
