import { expect, test } from 'vitest';
import { startSecuredBook } from './keys/testing/secured-book.ts';
import { parseStreamPosition, positionSuffix } from './private/stream-position.ts';
import { bearer } from './rest/testing/tokens.ts';
import { timelineOf } from './timeline.ts';

/** Commands 11 to 49 are undone. */
const lastRestore = { sequence: 50, toSequence: 10 };

async function startRestoredBook() {
  const { address, store } = await startSecuredBook();
  Object.assign(store.exchange, { lastRestore, sequence: lastRestore.sequence });
  return async (request: string, headers: Record<string, string>) => {
    const [method = '', path] = request.split(' ');
    const response = await fetch(`${address}${path}`, { method, headers: { ...bearer({ sub: 'alice' }), ...headers } });
    return { status: response.status, timeline: response.headers.get('sluice-timeline'), body: await response.text() };
  };
}

test('a cursor or an ID from another timeline is refused on every API', async () => {
  const send = await startRestoredBook();
  const requests = [
    'GET /v1/orders?after=20',
    'DELETE /v1/orders?all=true',
    'GET /api/v3/depth?symbol=BTCEUR',
    'GET /products/BTC-EUR/trades?after=20',
  ];
  for (const request of requests) {
    expect(await send(request, {})).toMatchObject({ status: 200, timeline: '50' });
    expect(await send(request, { 'sluice-timeline': '50' })).toMatchObject({ status: 200 });
    const body = expect.stringContaining('requires timeline 0, but the order book is on timeline 50');
    expect(await send(request, { 'sluice-timeline': '0' })).toMatchObject({ body, timeline: '50' });
  }
  expect(await send('GET /v1/orders', { 'sluice-timeline': 'latest' })).toMatchObject({ status: 400 });
});

test('sluice-min-sequence without a timeline is refused if a restore has undone that command', async () => {
  const send = await startRestoredBook();
  for (const [sequence, status] of Object.entries({ 0: 200, 10: 200, 11: 412, 49: 412, 50: 200 }))
    expect(await send('GET /v1/orders', { 'sluice-min-sequence': sequence }), sequence).toMatchObject({ status });
});

test('a stream position resumes only on its own timeline', () => {
  const first = { exchange: { lastRestore: undefined } };
  const restored = { exchange: { lastRestore } };
  const afterLoss = { ...first, leaseTimeline: () => 2 };
  const afterTwoLosses = { ...first, leaseTimeline: () => 3 };
  const timelines = [first, afterLoss, afterTwoLosses];
  expect([...timelines, restored].map(timelineOf)).toEqual(['0', '0.2', '0.3', '50']);
  for (const issuer of timelines) {
    const text = `41+2${positionSuffix(issuer)}`;
    expect(parseStreamPosition(text, issuer)).toEqual({ sequence: 41, index: 2 });
    for (const other of [...timelines, restored].filter((one) => one !== issuer))
      expect(() => parseStreamPosition(text, other)).toThrow('before a restore or a data loss');
  }
  expect(parseStreamPosition('50', restored)).toEqual({ sequence: 50, index: 0 });
});
