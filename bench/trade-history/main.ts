// `make bench-history`: measures the trade history, and what account events cost the order book.
import { conditionsLine } from '../order-book/page.ts';
import { measureBookCost } from './book-cost.ts';
import { measureIngest } from './ingest-rate.ts';
import { measureFillLatency, measureReads } from './latency.ts';

const rounds = Number(process.env.ROUNDS || 3);
const parts = { latency: measureFillLatency, reads: measureReads, ingest: measureIngest, book: measureBookCost };
// make exports an empty ONLY when none is given.
const only = process.env.ONLY ? process.env.ONLY.split(',') : Object.keys(parts);

const lines = [await conditionsLine(), '', '| Measurement | Control | Changed | Ratio (range) |', '|---|--:|--:|--:|'];
for (const [name, measure] of Object.entries(parts)) {
  if (!only.includes(name)) continue;
  await using cleanUp = new AsyncDisposableStack();
  lines.push(...(await measure(cleanUp, rounds)));
}
console.log(lines.join('\n'));
process.exit(0);
