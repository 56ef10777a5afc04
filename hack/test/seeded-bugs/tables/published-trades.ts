import type { SeededBug } from '../seeded-bug.ts';

const log = 'workloads/order-book/log';
const publishing = 'workloads/order-book/publishing';

export const publishedTradesBugs: readonly SeededBug[] = [
  {
    name: 'a snapshot does not wait for the outbox to be synced',
    guarantee: 'published trades',
    file: `${log}/store.ts`,
    edits: [['await this.options.beforeSnapshot?.();', '']],
    caughtBy: { file: `${publishing}/outbox.test.ts`, test: 'no snapshot is ahead of the trades on disk' },
  },
  {
    name: 'a new outbox file is created before the previous one is synced',
    guarantee: 'published trades',
    file: `${publishing}/outbox.ts`,
    edits: [['await this.file?.datasync();\n    const file', 'const file']],
    caughtBy: { file: `${publishing}/outbox.test.ts`, test: 'a power failure loses no synced trade' },
  },
  {
    name: 'outbox files are deleted before their trades are acknowledged',
    guarantee: 'published trades',
    file: `${publishing}/outbox-base.ts`,
    edits: [['const [oldest, next] =', 'acknowledged = this.written;\nconst [oldest, next] =']],
    caughtBy: {
      file: `${publishing}/outbox.test.ts`,
      test: 'files are deleted once their trades are acknowledged, except for the retained trades',
    },
  },
  {
    name: 'trades from a different history in the outbox are not detected',
    guarantee: 'published trades',
    file: `${publishing}/outbox.ts`,
    edits: [['if (readTrade(record, 0) !== undefined) throw differs(this.options.directory, number);', '']],
    caughtBy: { file: `${publishing}/outbox.test.ts`, test: 'trades of another history are rejected' },
  },
  {
    name: 'a partially written trade is not repaired',
    guarantee: 'published trades',
    file: `${publishing}/outbox.ts`,
    edits: [['await repaired.file.write(trade, offset);', '']],
    caughtBy: {
      file: `${publishing}/outbox.test.ts`,
      test: 'a torn trade and a torn file are repaired, and other damage is rejected',
    },
  },
  {
    name: 'trades are dropped when the disk is full',
    guarantee: 'published trades',
    file: `${publishing}/outbox.ts`,
    edits: [['await pause();', 'return;']],
    caughtBy: {
      file: `${publishing}/outbox.test.ts`,
      test: 'trades are buffered while the disk is full, and a failed sync is permanent',
    },
  },
  {
    name: 'a gap in the outbox is skipped silently',
    guarantee: 'published trades',
    file: `${publishing}/outbox.ts`,
    edits: [['this.found < replayedFrom - 1 ? undefined : newest', 'newest']],
    caughtBy: {
      file: `${publishing}/outbox.test.ts`,
      test: 'after a restart the outbox continues from the trades in its files',
    },
  },
  {
    name: 'the outbox accepts writes after a failed sync',
    guarantee: 'published trades',
    file: `${publishing}/outbox-base.ts`,
    edits: [['await this.writeAll();', 'this.failure = undefined;\nawait this.writeAll();']],
    caughtBy: {
      file: `${publishing}/outbox.test.ts`,
      test: 'trades are buffered while the disk is full, and a failed sync is permanent',
    },
  },
  {
    name: 'the publisher resumes from its in-memory position instead of that of the broker',
    guarantee: 'published trades',
    file: `${publishing}/publisher.ts`,
    edits: [['feed.resume(session.end)', 'feed.resume(source.acknowledged() || session.end)']],
    caughtBy: {
      file: `${publishing}/contract.integration.test.ts`,
      test: 'nats > a broker that lost all trades receives them again if the outbox still has them',
    },
  },
  {
    name: 'a JetStream append omits the expected last sequence number',
    guarantee: 'published trades',
    file: `${publishing}/jetstream.ts`,
    edits: [
      ['const expect = { streamName: config.name, lastSequence };', 'const expect = { streamName: config.name };'],
    ],
    caughtBy: {
      file: `${publishing}/contract.integration.test.ts`,
      test: 'nats > two concurrent publishers of one order book publish each trade once',
    },
  },
  {
    name: 'batches ignore the max_msg_size of the stream',
    guarantee: 'published trades',
    file: `${publishing}/jetstream.ts`,
    edits: [['bytes: config.max_msg_size', 'bytes: 0']],
    caughtBy: {
      file: `${publishing}/jetstream-size-limit.integration.test.ts`,
      test: 'a limit that no trade fits is reported before the first trade',
    },
  },
  {
    name: 'a Redis append does not check the last entry of the stream',
    guarantee: 'published trades',
    file: `${publishing}/redis.ts`,
    edits: [['REQUIRE_LAST_ID + script', 'script']],
    caughtBy: {
      file: `${publishing}/contract.integration.test.ts`,
      test: 'redis > a stream that is deleted during a session is recreated with all trades',
    },
  },
];
