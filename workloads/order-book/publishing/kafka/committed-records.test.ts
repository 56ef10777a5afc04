import type { RecordsBatch } from '@platformatic/kafka';
import { expect, test } from 'vitest';
import { committedRecords } from './committed-records.ts';

const ATTRIBUTES = { plain: 0, transactional: 0x10, marker: 0x30 };
type Entry = readonly [producerId: bigint, kind: keyof typeof ATTRIBUTES, text: string];

const log: readonly Entry[] = [
  [1n, 'transactional', 'before'],
  [1n, 'marker', 'commit'],
  [1n, 'transactional', 'aborted'],
  [2n, 'transactional', 'of another producer'],
  [2n, 'marker', 'commit'],
  [-1n, 'plain', 'without a transaction'],
  [1n, 'transactional', 'aborted too'],
  [1n, 'marker', 'abort'],
  [1n, 'transactional', 'after'],
  [1n, 'marker', 'commit'],
];

test.each([...log.keys()].slice(0, 8))('markers and aborted records are left out of a read from offset %i', (from) => {
  const batches = log.map(([producerId, kind, text], offset) => {
    const records = [{ offsetDelta: 0, value: Buffer.from(text) }];
    return { producerId, attributes: ATTRIBUTES[kind], firstOffset: BigInt(offset), records } as RecordsBatch;
  });
  const committed = [
    { offset: 0, text: 'before' },
    { offset: 3, text: 'of another producer' },
    { offset: 5, text: 'without a transaction' },
    { offset: 8, text: 'after' },
  ];
  expect(committedRecords(batches.slice(from), [{ producerId: 1n, firstOffset: 2n }])).toEqual(
    committed.filter(({ offset }) => offset >= from),
  );
});
