import { parseArgs } from 'node:util';
import { runAging, violations } from './aging.ts';

// Ages the backups of a continuously active order book on a virtual clock. Run it with --expose-gc --max-old-space-size=256.

const { values } = parseArgs({
  options: { days: { type: 'string', default: '30' }, 'retention-days': { type: 'string', default: '30' } },
});
const [days, retentionDays] = [Number(values.days), Number(values['retention-days'])];
const { gc: collect } = globalThis;
if (!(days > 0 && retentionDays > 0) || collect === undefined) {
  console.error(
    'Usage: node --expose-gc --max-old-space-size=256 workloads/order-book/backup/testing/aging/main.ts [--days 30] [--retention-days 30]',
  );
  process.exit(2);
}
const result = await runAging({ days, retentionDays, collect, progress: console.error });
console.log(JSON.stringify(result));
for (const violation of violations(result)) {
  console.error(violation);
  process.exitCode = 1;
}
