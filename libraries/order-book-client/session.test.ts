import { expect, test } from 'vitest';
import { startSecuredBook } from '../../workloads/order-book/api/keys/testing/secured-book.ts';
import { OrderBookClient } from './client.ts';
import { Session } from './session.ts';

test('a session fails once after a restore, also in another client, and then continues', async () => {
  const { address, store } = await startSecuredBook({ auth: undefined });
  const options = { addresses: address, account: 'alice', consistency: 'session' } as const;
  const client = new OrderBookClient(options);
  const linearizable = new OrderBookClient({ ...options, consistency: 'linearizable' });
  await Promise.all([client.openOrders(), linearizable.openOrders()]);
  const successor = new OrderBookClient({ ...options, sequence: client.sequence, timeline: client.timeline });
  store.exchange.lastRestore = { sequence: 50, toSequence: 10 };
  for (const one of [client, successor])
    await expect(one.openOrders()).rejects.toMatchObject({ code: 'SLUICE_TIMELINE_CHANGED' });
  for (const one of [client, successor, linearizable]) {
    expect(await one.openOrders()).toEqual([]);
    expect(one.timeline).toBe('50');
  }
});

test('after a data loss, a session forgets its higher sequence number, but not during a retry', () => {
  const session = new Session({ consistency: 'session', sequence: 900, timeline: '0' });
  const headers = new Headers({ 'sluice-timeline': '0.2', 'sluice-sequence': '7' });
  session.observe({ status: 503, headers });
  expect(session.headers('GET')).toEqual({ 'sluice-timeline': '0', 'sluice-min-sequence': '900' });
  session.observe({ status: 412, headers });
  expect(session.headers('GET')).toEqual({ 'sluice-timeline': '0.2', 'sluice-min-sequence': '7' });
});
