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
    name: 'batches ignore the max_msg_size of the stream',
    guarantee: 'published trades',
    file: `${publishing}/jetstream.ts`,
    edits: [['bytes: config.max_msg_size, overheadBytes }', 'bytes: 0, overheadBytes }']],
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
