import { VirtualClock } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { Publisher } from './publisher.ts';
import { SharedProgress } from './shared-progress.ts';
import { NO_LIMIT } from './size-limit.ts';
import { view } from './testing/made-up-trades.ts';
import { TradeFeed } from './trade-feed.ts';

test.each([
  { isCommitting: false, expected: [3] },
  { isCommitting: true, expected: [] },
])(
  'a former leader reports a shorter stream as a loss unless a commit is completing: %o',
  async ({ isCommitting, expected }) => {
    const source = new SharedProgress();
    source.setWritten(10);
    source.setAcknowledged(10);
    source.setStandby(true);
    const done = async (): Promise<void> => undefined;
    const session = { end: 7, isCommitting, lost: done(), limit: () => NO_LIMIT, append: done, close: done };
    const losses: number[] = [];
    await new Publisher({
      clock: new VirtualClock(),
      source,
      broker: { kind: 'kafka', description: 'topic', connect: async () => session },
      feed: new TradeFeed({ directory: 'unused', description: 'topic', source, view }),
      onState: () => undefined,
      onLost: (count) => losses.push(count),
    }).stop(1);
    expect(losses).toEqual(expected);
  },
);
