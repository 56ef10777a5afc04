import { BookRig, waitFor } from '../../workloads/order-book/publishing/testing/rig.ts';

export interface PublishTask {
  /** URL of the broker. */
  readonly url: string;
  readonly trades: number;
}

export interface PublishFigures {
  readonly tradesPerSecond: number;
  readonly cpuMicrosPerTrade: number;
}

const SEGMENT_BYTES = 8 * 1024 * 1024;

async function measure({ url, trades }: PublishTask): Promise<PublishFigures> {
  const options = { url, subject: 'trades', trades, segmentBytes: SEGMENT_BYTES, keepBytes: 1 << 30 };
  const book = new BookRig(options);
  try {
    const before = process.cpuUsage();
    const started = performance.now();
    await book.start();
    await waitFor(
      'the backlog to be published',
      () => book.acknowledged === trades,
      () => book.codes,
    );
    const seconds = (performance.now() - started) / 1_000;
    const { user, system } = process.cpuUsage(before);
    return { tradesPerSecond: trades / seconds, cpuMicrosPerTrade: (user + system) / trades };
  } finally {
    await book.remove();
  }
}

console.log(JSON.stringify(await measure(JSON.parse(process.argv[2] ?? '') as PublishTask)));
