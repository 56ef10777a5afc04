import dns from 'node:dns';
import { VirtualClock } from '@sluice/runtime/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PeerAgent } from './peer-agent.ts';
import { createProcessKey } from './process-key.ts';
import { sharedLookup } from './shared-lookup.ts';

/** Replaces DNS, and returns the callbacks of the queries. */
function queries() {
  const callbacks: ((error: Error | null, address?: string, family?: number) => void)[] = [];
  const spy = vi
    .spyOn(dns, 'lookup')
    .mockImplementation(((_host: string, _options: object, callback: () => void) => callbacks.push(callback)) as never);
  onTestFinished(() => spy.mockRestore());
  return callbacks;
}

test('a burst of connections to a peer makes one DNS query, and each gets its result', async () => {
  const sent = queries();
  const agent = new PeerAgent({ ...createProcessKey('spot-1'), isPeer: () => true });
  const connecting = Promise.all([1, 2, 3].map(() => agent.connect({ host: 'spot-0.invalid', port: 7443 }, 1)));
  expect(sent).toHaveLength(1);
  sent[0]?.(new Error('not found'));
  await connecting;
});

test('a query is shared only while it is pending and recent, and only for its host', async () => {
  const sent = queries();
  const clock = new VirtualClock();
  const lookup = sharedLookup(clock);
  const found: unknown[] = [];
  const ask = (host: string) => lookup(host, {}, (_error, address) => found.push(address));
  ask('a');
  await clock.advance(500);
  for (const host of ['a', 'a', 'b']) ask(host);
  sent[1]?.(null, '127.0.0.1', 4);
  ask('a');
  expect([sent.length, found]).toEqual([4, ['127.0.0.1', '127.0.0.1']]);
});
