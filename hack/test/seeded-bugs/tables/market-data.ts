import type { SeededBug } from '../seeded-bug.ts';

const coinbase = 'workloads/order-book/api/coinbase';
const streams = 'workloads/order-book/api/streams';

export const marketDataBugs: readonly SeededBug[] = [
  {
    name: 'the first update ID (U) of a depth update is off by one',
    guarantee: 'market data',
    file: `${streams}/depth-feed.ts`,
    edits: [['firstId: this.lastId + 1,', 'firstId: this.lastId + 2,']],
    caughtBy: {
      file: `${streams}/feeds.test.ts`,
      test: 'every conforming client rebuilds the order book, for any commands, join time, slow readers and restarts',
    },
  },
  {
    name: 'a depth snapshot from before the last commit is served',
    guarantee: 'market data',
    file: `${coinbase}/channels.ts`,
    edits: [['if (this.snapshot?.updateId !== updateId) {', 'if (this.snapshot === undefined) {']],
    caughtBy: {
      file: `${streams}/feeds.test.ts`,
      test: 'every conforming client rebuilds the order book, for any commands, join time, slow readers and restarts',
    },
  },
  {
    name: 'sequence numbers are reused after a period without subscribers',
    guarantee: 'market data',
    file: `${coinbase}/order-feed.ts`,
    edits: [['if (updateId !== this.lastCommandSequence) this.sequence++;', '']],
    caughtBy: {
      file: `${streams}/feeds.test.ts`,
      test: 'a subscriber that reconnects to an idle feed detects the messages that it missed',
    },
  },
  {
    name: 'the send buffer of a slow subscriber is unbounded',
    guarantee: 'market data',
    file: `${streams}/connection.ts`,
    edits: [['if (socket.bufferedAmount > limits.bufferedBytes) {', 'if (socket.bufferedAmount < 0) {']],
    caughtBy: { file: `${streams}/feeds.test.ts`, test: 'a subscriber that never reads is disconnected' },
  },
];
