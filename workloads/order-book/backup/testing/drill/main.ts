import { parseArgs } from 'node:util';
import { runDrill } from './drill.ts';

// Injects faults into the backups of an order book under load, and checks restores against the client's record of
// acknowledged orders.

const { values } = parseArgs({
  options: { cycles: { type: 'string', default: '30' }, seed: { type: 'string', default: '1' } },
});
const [cycles, seed] = [Number(values.cycles), Number(values.seed)];
if (!Number.isInteger(cycles) || cycles < 1 || !Number.isInteger(seed)) {
  console.error('Usage: node workloads/order-book/backup/testing/drill/main.ts [--cycles 30] [--seed 1]');
  process.exit(2);
}
const result = await runDrill(cycles, seed, console.error);
console.log(JSON.stringify(result));
process.exit(result.wrongRestores + result.undetected + result.falseAlarms === 0 ? 0 : 1);
