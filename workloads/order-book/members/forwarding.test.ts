import { connect } from 'node:net';
import { createHealth, createProcessKey, createService } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { expect, onTestFinished, test } from 'vitest';
import type { MemberStatus } from '../log/book-store.ts';
import { addForwarding } from './forwarding.ts';

/** A member that knows of no leader. */
async function startMember() {
  let member: MemberStatus = { id: 'book-0.a', leads: false, leader: '', others: [], isConnected: true };
  const log = createLogger('test', 'silent');
  const app = createService({ name: 'test', version: '1', log, registry: createRegistry(), health: createHealth() });
  onTestFinished(() => app.close());
  const keys = { ...createProcessKey('book-0'), isPeer: () => false };
  const hostOf = (pod: string): string => `${pod}.invalid`;
  let waits = 0;
  // Asked for each request of a member that does not lead.
  const isForLeader = (): boolean => ++waits > 0;
  addForwarding(app, {
    clock: systemClock,
    keys,
    hostOf,
    member: () => member,
    isForLeader,
    isRepeatable: () => false,
    isEnding: () => false,
  });
  app.post('/echo', async ({ body }) => body);
  app.get('/echo', async () => ({ read: true }));
  const address = await app.listen({ port: 0, host: '127.0.0.1' });
  const lead = (): void => {
    member = { ...member, leads: true, leader: member.id };
  };
  return { address, lead, waits: () => waits };
}

test('a member answers what came to it while nobody led, once it leads itself', async () => {
  const { address, lead, waits } = await startMember();
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify({ price: '100.00' });
  const waiting = [
    fetch(`${address}/echo`, { method: 'POST', headers, body }),
    fetch(`${address}/echo`, { method: 'POST' }),
    fetch(`${address}/echo`),
  ];
  await expect.poll(waits).toBe(waiting.length);
  lead();
  const answers = await Promise.all(waiting);
  expect(await Promise.all(answers.map(async (answer) => [answer.status, await answer.text()]))).toEqual([
    [200, body],
    [200, ''],
    [200, '{"read":true}'],
  ]);
});

test('a body that does not say its length is rejected at the limit, and not at its end', async () => {
  const { address } = await startMember();
  const socket = connect(Number(new URL(address).port), '127.0.0.1').on('error', () => undefined);
  onTestFinished(() => void socket.destroy());
  let answer = '';
  socket.on('data', (chunk) => {
    answer += chunk;
  });
  const bytes = 64 * 1024 + 1;
  socket.write('POST /echo HTTP/1.1\r\nhost: 127.0.0.1\r\ntransfer-encoding: chunked\r\n\r\n');
  socket.write(`${bytes.toString(16)}\r\n${'x'.repeat(bytes)}\r\n`);
  await expect
    .poll(() => (socket.closed ? answer : ''), { timeout: 10_000 })
    .toMatch(/^HTTP\/1.1 413 .*SLUICE_BODY_TOO_LARGE/s);
});
