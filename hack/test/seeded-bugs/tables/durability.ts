import type { SeededBug } from '../seeded-bug.ts';

const journal = 'workloads/order-book/log/journal';
const log = 'workloads/order-book/log';

export const durabilityBugs: readonly SeededBug[] = [
  {
    name: 'a command is acknowledged without fdatasync',
    guarantee: 'durability',
    file: `${journal}/file-journal.ts`,
    edits: [['try {\n      await segment.file.datasync();\n    } catch', 'try {\n    } catch']],
    caughtBy: {
      file: `${log}/durability.test.ts`,
      test: 'a journal with a torn tail continues after its last complete frame',
    },
  },
  {
    name: 'a missing journal file is not detected',
    guarantee: 'durability',
    file: `${journal}/journal-reader.ts`,
    edits: [['if (start !== this.lastSequence + 1) throw gap(file, this.lastSequence + 1);', '']],
    caughtBy: { file: `${log}/durability.test.ts`, test: 'a journal with a missing file is rejected' },
  },
  {
    name: 'a corrupt frame header is mistaken for a torn write',
    guarantee: 'durability',
    file: `${journal}/frame.ts`,
    edits: [
      [
        "if (!isHeader(bytes, offset) || length > MAX_PAYLOAD_BYTES) throw damaged(source, offset, 'a frame header is invalid');",
        "if (!isHeader(bytes, offset) || length > MAX_PAYLOAD_BYTES) return 'incomplete';",
      ],
    ],
    caughtBy: { file: `${log}/durability.test.ts`, test: 'a journal with a flipped bit is rejected' },
  },
  {
    name: 'unwritten sectors are not detected',
    guarantee: 'durability',
    file: `${journal}/sectors.ts`,
    edits: [['if (stamp === 0) return false;', '']],
    caughtBy: {
      file: `${log}/durability.test.ts`,
      test: 'a journal with a torn tail continues after its last complete frame',
    },
  },
  {
    name: 'a snapshot reverses the order queue of a price level',
    guarantee: 'durability',
    file: `${log}/snapshot.ts`,
    edits: [['book.resting(side),', '[...book.resting(side)].reverse(),']],
    caughtBy: {
      file: `${log}/durability.test.ts`,
      test: 'a snapshot at any command plus the remaining journal restores the same state',
    },
  },
  {
    name: 'a snapshot loses the numeric IDs of accounts',
    guarantee: 'durability',
    file: `${log}/snapshot-reader.ts`,
    edits: [['accounts.assignNumber(name);', 'accounts.add(name);']],
    caughtBy: {
      file: `${log}/record-orders.test.ts`,
      test: 'records after a snapshot find the accounts and orders that earlier records created',
    },
  },
  {
    name: 'the binary port acknowledges a command before it is durable',
    guarantee: 'durability',
    file: `${log}/sequencer.ts`,
    edits: [
      [
        '(writer) => batch.write(writeRecords(writer, count)),',
        `(writer) => {
          const records = writeRecords(writer, count);
          batch.write(records);
          batch.applied(exchange.applyRecords(records, log.epoch));
        },`,
      ],
      [
        '(bytes) => batch.applied(exchange.applyRecords(bytes.subarray(RECORDS_HEAD_BYTES), log.epoch)),',
        '() => undefined,',
      ],
    ],
    caughtBy: {
      file: `${log}/group-commit.test.ts`,
      test: 'after any disk fault or power failure, every acknowledged command is present and no unsent command is',
    },
  },
  {
    name: 'a replicated batch is acknowledged before it is committed',
    guarantee: 'durability',
    file: `${log}/replicated/replicated-log.ts`,
    edits: [['this.socket?.write(next.bytes);', 'this.socket?.write(next.bytes);\n      next.committed();']],
    caughtBy: {
      file: `${log}/replicated/answers.test.ts`,
      test: 'a batch is acknowledged only after it is committed',
    },
  },
];
