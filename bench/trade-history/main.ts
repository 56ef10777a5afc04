// `make bench-history`: measures the trade history, and what account events cost the order book.
import type { Samples } from '../figures/catalog.ts';
import { recordFigures } from '../figures/record.ts';
import { conditionsLine } from '../order-book/report.ts';
import { measureBookCost } from './book-cost.ts';
import { measureIngest } from './ingest-rate.ts';
import { measureFillLatency, measureReads } from './latency.ts';

const rounds = Number(process.env.ROUNDS || 3);
// make exports an empty ONLY when none is given.
const only = process.env.ONLY ? process.env.ONLY.split(',') : undefined;

async function part(
  name: string,
  measure: (cleanUp: AsyncDisposableStack, rounds: number) => Promise<Samples>,
): Promise<Samples> {
  if (only !== undefined && !only.includes(name)) return { ours: [] };
  await using cleanUp = new AsyncDisposableStack();
  return await measure(cleanUp, rounds);
}

console.log(`${await conditionsLine()}\n\n| Measurement | Control | Changed | Ratio (range) |\n|---|--:|--:|--:|`);
await part('reads', measureReads);
await recordFigures('bench-history', {
  latency: { ours: (await part('latency', measureFillLatency)).ours },
  ingest: await part('ingest', measureIngest),
  rest: await part('book', () => measureBookCost('rest', rounds)),
  binary: await part('book', () => measureBookCost('binary', rounds)),
});
process.exit(0);
