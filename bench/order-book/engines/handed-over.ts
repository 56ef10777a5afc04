import { readColumns } from '../../../test-harness/order-book-verification/oracle/columns.ts';
import { measureWorkload } from '../../../test-harness/order-book-verification/oracle/measure.ts';
import { inlineMore } from '../../../workloads/order-book/matching/tuning.ts';

// Measures Sluice's matching engine as `make oracle` does: the time includes delivering every report to a second
// thread. The workload is replayed as many times as the other engines replay it at most.
inlineMore();
const { messages, fills, rates } = await measureWorkload(readColumns(process.argv[2] ?? ''), 7);
console.log(JSON.stringify(rates.map((rate) => ({ messages, fills, seconds: messages / rate }))));
