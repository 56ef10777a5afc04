import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { continueHistory, skippedSequence } from '../../workloads/order-book/backup/continue-history.ts';
import { archiveOf, targetOf } from '../../workloads/order-book/backup/location.ts';
import { ByteWriter } from '../../workloads/order-book/exchange/bytes.ts';
import { writeRecords } from '../../workloads/order-book/exchange/command.ts';
import { Exchange } from '../../workloads/order-book/exchange/exchange.ts';
import { RECORD_BYTES } from '../../workloads/order-book/exchange/record.ts';
import { disk } from '../../workloads/order-book/log/journal/disk.ts';
import { encodeHeader } from '../../workloads/order-book/log/journal/frame.ts';
import { replayDirectory } from '../../workloads/order-book/log/replay.ts';
import { digest, encodeExchange } from '../../workloads/order-book/log/snapshot.ts';
import { OrderFlow } from './order-flow.ts';

// Time and peak memory of the `recover` program for an encrypted backup in a directory. Nine tenths of the open orders are in the
// snapshot, and the rest in the log after it. The figures include the start of the process.

const SHAPE = { accounts: 64, symbols: 4 };
const BATCH = 10_000;
const PROGRAM = join(import.meta.dirname, '../../workloads/order-book/backup/backup-program.ts');
const REPORT_USAGE = `data:text/javascript,
  import { peakMemoryMiB } from '${import.meta.resolve('../../test-harness/peak-memory.ts')}';
  process.on('exit', () => console.error(JSON.stringify({ ...process.resourceUsage(), peakMiB: peakMemoryMiB() })));`;

const { values } = parseArgs({ options: { orders: { type: 'string', default: '1000000' } } });
const orders = Number(values.orders);
if (!Number.isInteger(orders) || orders < 10)
  throw new RangeError(`--orders ${values.orders} must be an integer of at least 10.`);

const root = await mkdtemp(join(tmpdir(), 'sluice-restore-'));
const [target, secrets, data] = [join(root, 'backups'), join(root, 'secrets'), join(root, 'volume', 'data')];
try {
  console.error(`Writing a backup of ${orders} open orders.`);
  const { original, snapshotBytes } = await writeBackup();
  console.error('Restoring it.');
  const location = ['--target', target, '--secrets', secrets, '--encrypted', '--namespace', 'ns', '--book', 'spot'];
  const args = ['--import', REPORT_USAGE, PROGRAM, 'recover', ...location, '--pod', 'spot-0', '--data', data];
  const startMs = performance.now();
  const { stderr } = await promisify(execFile)(process.execPath, args);
  const elapsedMs = performance.now() - startMs;
  const usage: NodeJS.ResourceUsage & { peakMiB: number } = JSON.parse(stderr.trim().split('\n').at(-1) ?? '');
  const { exchange } = await replayDirectory({ disk, directory: data, warn: () => undefined });
  // A recovery skips IDs by an amount that depends on the time, so let the original skip to the same point.
  continueHistory(original, { unarchived: { floor: exchange.sequence - skippedSequence(0, {}) } });
  if (digest(exchange) !== digest(original)) throw new Error('The restored book differs from the original.');
  const figures = {
    openOrders: exchange.orders.open,
    seconds: Math.round(elapsedMs / 10) / 100,
    cpuSeconds: Math.round((usage.userCPUTime + usage.systemCPUTime) / 10_000) / 100,
    peakMB: usage.peakMiB,
    snapshotMB: Math.round(snapshotBytes / 104_857.6) / 10,
  };
  console.log(JSON.stringify(figures));
} finally {
  await rm(root, { recursive: true });
}

async function writeBackup(): Promise<{ original: Exchange; snapshotBytes: number }> {
  await mkdir(secrets);
  await writeFile(join(secrets, 'encryption-key'), 'benchmark'.repeat(4));
  const archive = archiveOf(targetOf({ target }), { namespace: 'ns', book: 'spot', secrets, encrypted: true }, 'uid');
  const { current: key } = await archive.keys();
  const exchange = emptyBook();
  const flow = new OrderFlow(11, SHAPE);
  const progress = () => ({ entry: 1, epoch: 1, lastSequence: exchange.sequence });
  const point = () => ({ sequence: exchange.sequence, timeMs: Date.now() });
  /**
   * Places at most one batch of resting orders toward a total of `open` open orders. Returns the batch's commands as an
   * encoded frame.
   */
  const placeUpTo = (open: number): Buffer => {
    const [firstSequence, count] = [exchange.sequence + 1, Math.min(BATCH, open - exchange.orders.open)];
    const records = new Uint8Array(count * RECORD_BYTES);
    flow.fillResting(records, Date.now());
    exchange.playRecords(records, 1);
    const writer = new ByteWriter(records.length + 16);
    writeRecords(writer, count).set(records);
    const payload = writer.take();
    return Buffer.concat([encodeHeader({ firstSequence, epoch: 1, count, payload }), payload]);
  };
  const inSnapshot = Math.floor(orders * 0.9);
  while (exchange.orders.open < inSnapshot) placeUpTo(inSnapshot);
  const snapshotBytes = await archive.writeSnapshot(
    point(),
    { progress: progress(), content: encodeExchange(exchange) },
    key,
  );
  while (exchange.orders.open < orders) {
    const first = exchange.sequence + 1;
    const content = placeUpTo(orders);
    await archive.writeSegment(first, { progress: progress(), content }, key);
  }
  await archive.writeWatermark(point(), key);
  return { original: exchange, snapshotBytes };
}

function emptyBook(): Exchange {
  const exchange = new Exchange();
  for (let symbol = 0; symbol < SHAPE.symbols; symbol++) {
    exchange.apply({ kind: 'symbol', name: `S${symbol}`, tickSize: '0.01', lotSize: '0.001' }, 1);
  }
  exchange.apply({ kind: 'limits', maxOrdersPerAccount: orders, closedOrdersKept: 100_000 }, 1);
  for (let account = 0; account < SHAPE.accounts; account++)
    exchange.apply({ kind: 'account', account: `account-${account}` }, 1);
  return exchange;
}
