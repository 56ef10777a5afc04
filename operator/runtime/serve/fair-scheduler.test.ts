import { expect, test } from 'vitest';
import { FairScheduler, type QueuedRequest } from './fair-scheduler.ts';

function take(scheduler: FairScheduler, turn: QueuedRequest): void {
  if (scheduler.isFree()) turn.run();
  else scheduler.wait(turn);
}

/** Simulates requests that take `ms` each, on an event loop that the test advances with `next`. */
function loop(ms: number) {
  let now = 0;
  const due: (() => void)[] = [];
  const ran: string[] = [];
  const scheduler = new FairScheduler(() => now, { later: (fn) => due.push(fn), afterPromises: (fn) => fn() });
  const add = (address: string): void =>
    take(scheduler, {
      address,
      run: () => {
        ran.push(address);
        now += ms;
      },
    });
  return { scheduler, add, ran, next: () => due.shift()?.(), spend: (otherMs: number) => (now += otherMs) };
}

test('cheap requests run immediately, whichever client sends them', () => {
  const { add, ran } = loop(0.01);
  for (let index = 0; index < 100; index++) add('a');
  expect(ran).toHaveLength(100);
});

test('a burst of expensive requests yields to the event loop', () => {
  const { add, ran, next } = loop(4);
  for (let index = 0; index < 10; index++) add('a');
  expect(ran).toHaveLength(3);
  next();
  expect(ran).toHaveLength(6);
  next();
  next();
  expect(ran).toHaveLength(10);
});

test('addresses are served round-robin, so one request does not wait for the whole burst of another client', () => {
  const { add, ran, next } = loop(20);
  for (let index = 0; index < 5; index++) add('crowd');
  add('client');
  add('client');
  for (let index = 0; index < 6; index++) next();
  expect(ran).toEqual(['crowd', 'crowd', 'client', 'crowd', 'client', 'crowd', 'crowd']);
});

test('connections that arrive one per iteration are accepted in batches, and requests run between batches', () => {
  const { scheduler, add, ran, next } = loop(20);
  for (let index = 0; index < 50; index++) add('crowd');
  for (let accepted = 0; accepted < 500; accepted++) {
    scheduler.accepted();
    next();
  }
  expect(ran.length).toBeGreaterThan(5);
  expect(ran.length).toBeLessThan(15);
  const before = ran.length;
  next();
  next();
  expect(ran).toHaveLength(before + 2);
});

test('requests do not wait for a whole batch of connections when other work slows every iteration', () => {
  const { scheduler, add, ran, next, spend } = loop(20);
  for (let index = 0; index < 50; index++) add('follower');
  for (let accepted = 0; accepted < 20; accepted++) {
    scheduler.accepted();
    spend(100);
    next();
  }
  expect(ran.length).toBeGreaterThan(10);
});

test('each queued request finishes its promise callbacks before the next one runs', async () => {
  let now = 0;
  let running = 0;
  let most = 0;
  const scheduler = new FairScheduler(() => now);
  take(scheduler, { address: 'a', run: () => (now += 20) });
  const waiting = Array.from({ length: 20 }, () => {
    const { promise, resolve } = Promise.withResolvers<void>();
    const run = async (): Promise<void> => {
      most = Math.max(most, ++running);
      await null;
      await null;
      running--;
      resolve();
    };
    take(scheduler, { address: 'a', run });
    return promise;
  });
  await Promise.all(waiting);
  expect(most).toBe(1);
});
