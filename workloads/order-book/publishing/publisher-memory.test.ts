import { setImmediate as turn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Clock } from '@sluice/runtime/clock';
import { expect, onTestFinished, test } from 'vitest';
import type { BrokerSession } from './broker.ts';
import type { Feed } from './feed.ts';
import { Publisher } from './publisher.ts';
import { SharedProgress } from './shared-progress.ts';
import { NO_LIMIT } from './size-limit.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

const ROUNDS = 3_000;
/** The allowed heap growth per round. It is below the several hundred bytes that a leaked `Promise.race` retains. */
const MAX_BYTES_PER_ROUND = 200;

async function retainedBytesPerRound(round: () => Promise<void>): Promise<number> {
  const heapAfter = async (rounds: number): Promise<number> => {
    for (let done = 0; done < rounds; done++) await round();
    collectGarbage();
    return process.memoryUsage().heapUsed;
  };
  const before = await heapAfter(500);
  return ((await heapAfter(ROUNDS)) - before) / ROUNDS;
}

/** A publisher whose outbox and broker retain nothing, and whose timers fire only when the test fires them. */
function start({ isStandby = false, isDown = false } = {}) {
  const timers = new Set<() => void>();
  const clock: Clock = {
    now: () => 0,
    monotonic: () => 0,
    setTimer: (_, fn) => {
      timers.add(fn);
      return () => void timers.delete(fn);
    },
  };
  const fireTimers = (): void => {
    const due = [...timers];
    timers.clear();
    for (const fn of due) fn();
  };
  const source = new SharedProgress();
  source.setStandby(isStandby);
  const seen = { connects: 0, state: '', lose: (): void => undefined };
  const connect = async (): Promise<BrokerSession> => {
    seen.connects++;
    if (isDown) throw new Error('connection refused');
    const { promise: lost, resolve } = Promise.withResolvers<void>();
    seen.lose = resolve;
    return {
      end: 0,
      limit: () => NO_LIMIT,
      lost,
      append: async () => {},
      close: async () => {},
    };
  };
  let position = 0;
  const next = async () => {
    if (position === source.written()) return undefined;
    position++;
    return { message: [], lingerMs: 0 };
  };
  const feed: Feed = {
    content: 'trades',
    positionOf: () => 0,
    skip: () => undefined,
    resume: async () => ({ position: () => position, next }),
    close: () => undefined,
  };
  const publisher = new Publisher({
    clock,
    source,
    broker: { kind: 'redis', description: 'test broker', connect },
    feed,
    onState: ({ state }) => {
      seen.state = state;
    },
  });
  onTestFinished(async () => {
    const stopped = publisher.stop(0);
    fireTimers();
    await stopped;
  });
  const until = async (condition: () => boolean): Promise<void> => {
    do await turn();
    while (!condition());
  };
  /** Lets the current wait time out, and waits for the next connection attempt. */
  const reconnect = async (): Promise<void> => {
    const { connects } = seen;
    await until(() => timers.size > 0);
    fireTimers();
    await until(() => seen.connects > connects);
  };
  return { source, seen, until, reconnect };
}

test('appends over one connection retain no memory', async () => {
  const { source, seen, until } = start();
  const append = async (): Promise<void> => {
    source.setWritten(source.written() + 1);
    await until(() => source.acknowledged() === source.written());
  };
  expect(await retainedBytesPerRound(append)).toBeLessThan(MAX_BYTES_PER_ROUND);
  expect(seen.connects).toBe(1);
});

test('retries against an unavailable broker retain no memory', async () => {
  expect(await retainedBytesPerRound(start({ isDown: true }).reconnect)).toBeLessThan(MAX_BYTES_PER_ROUND);
});

test('an idle standby retains no memory', async () => {
  expect(await retainedBytesPerRound(start({ isStandby: true }).reconnect)).toBeLessThan(MAX_BYTES_PER_ROUND);
});

test('an idle publisher notices a lost connection, and retains no memory for it', async () => {
  const { seen, until, reconnect } = start();
  const loseConnection = async (): Promise<void> => {
    await until(() => seen.state === 'publishing');
    seen.lose();
    await reconnect();
  };
  expect(await retainedBytesPerRound(loseConnection)).toBeLessThan(MAX_BYTES_PER_ROUND);
});
