import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from '../../../workloads/order-book/exchange/command.ts';
import { RECORD_BYTES } from '../../../workloads/order-book/exchange/record.ts';
import { openBook, SHAPE } from './open-book.ts';

// Applies a file of command records to an order book, and prints the commands per second, the trades and the rejections.

const BATCH_BYTES = 1_024 * RECORD_BYTES;
const [path = '', accountCount, warmUp, variant] = process.argv.slice(2);
const accounts = Array.from({ length: Number(accountCount) }, (_, index) => `account-${index}`);

function funding(): Command[] {
  const symbols = Array.from({ length: SHAPE.symbols }, (_, index) => `S${index}`);
  const assets = [...symbols, 'EUR'];
  const deposit = { kind: 'transfer', type: 'deposit', timeMs: 0, amount: 10n ** 12n } as const;
  return [
    { kind: 'upgradeLedger', timeMs: 0, feeAccount: 'fees' },
    ...assets.map((name) => ({ kind: 'asset', name, decimals: 6 }) as const),
    ...symbols.flatMap((symbol): Command[] => [
      { kind: 'settlement', symbol, base: symbol, quote: 'EUR' },
      { kind: 'fees', account: '', symbol, rates: { maker: 1_000, taker: 2_000 } },
    ]),
    ...accounts.flatMap((account) => assets.map((asset) => ({ ...deposit, id: `${account}${asset}`, account, asset }))),
  ];
}

const directory = mkdtempSync(join(tmpdir(), 'sluice-bench-'));
const { store, sequencer } = await openBook(directory);
const { exchange } = store;
await Promise.all(accounts.map((account) => sequencer.accountNumber(account)));
if (variant !== 'plain') await sequencer.submitAll(funding());
exchange.reserve(250_000);

function play(records: Uint8Array): void {
  for (let next = 0; next < records.length; next += BATCH_BYTES) {
    exchange.applyRecords(records.subarray(next, next + BATCH_BYTES), 1);
  }
}

const records = readFileSync(path);
const timed = records.subarray(Number(warmUp) * RECORD_BYTES);
play(records.subarray(0, Number(warmUp) * RECORD_BYTES));
const started = performance.now();
play(timed);
const perSecond = timed.length / RECORD_BYTES / ((performance.now() - started) / 1_000);
console.log(JSON.stringify({ perSecond, ...exchange.tally }));
rmSync(directory, { recursive: true });
// Closing the store would write a snapshot.
process.exit(0);
