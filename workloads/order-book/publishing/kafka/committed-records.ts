import type { RecordsBatch } from '@platformatic/kafka';

const TRANSACTIONAL = 1 << 4;
/** Marks the batch that ends a transaction. */
const CONTROL = 1 << 5;

export interface CommittedRecord {
  readonly offset: number;
  readonly text: string;
}

/** Returns what a `read_committed` consumer receives. The broker also sends aborted records, and lists where they start. */
export function committedRecords(
  batches: readonly RecordsBatch[],
  aborted: readonly Pick<RecordsBatch, 'producerId' | 'firstOffset'>[],
): CommittedRecord[] {
  const unfinished = new Set(aborted);
  return batches.flatMap(({ attributes, producerId, firstOffset, records }) => {
    const abort = [...unfinished].find((one) => one.producerId === producerId && one.firstOffset <= firstOffset);
    const isMarker = (attributes & CONTROL) !== 0;
    if (isMarker && abort !== undefined) unfinished.delete(abort);
    if (isMarker || (abort !== undefined && (attributes & TRANSACTIONAL) !== 0)) return [];
    return records.map(({ offsetDelta, value }) => ({
      offset: Number(firstOffset) + offsetDelta,
      text: `${value ?? ''}`,
    }));
  });
}
