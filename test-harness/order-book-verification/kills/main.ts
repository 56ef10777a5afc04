import { parseArgs } from 'node:util';
import { runKills } from './kill-run.ts';

// `node main.ts --kills 300 --broker nats --seed 1` repeatedly kills an order book and its broker with SIGKILL, under
// load on both protocols. It exits with code 1 if an acknowledged order is lost, or if a trade is duplicated, missing
// or different at the broker's consumer.

const { values } = parseArgs({
  options: {
    kills: { type: 'string', default: '300' },
    seed: { type: 'string', default: String(Date.now() % 1_000_000) },
    broker: { type: 'string', default: 'nats' },
  },
});
const [kills, seed] = [Number(values.kills), Number(values.seed)];
const broker = (['nats', 'redis', 'kafka'] as const).find((kind) => kind === values.broker);
if (!Number.isInteger(kills) || kills < 1 || !Number.isInteger(seed) || broker === undefined) {
  process.stderr.write('usage: main.ts [--kills 300] [--seed 1] [--broker nats|redis|kafka]\n');
  process.exit(2);
}

process.stdout.write(`${kills} kills, broker ${broker}, seed ${seed}\n`);
let count = 0;
const report = await runKills({
  kills,
  seed,
  broker,
  onKill: (line) => {
    if (++count % 10 === 0 || count === kills) process.stdout.write(`${line}\n`);
  },
});
const { killed, rest, binary, fills, trades, repeated, seconds, faults } = report;
process.stdout.write(
  `killed the order book ${killed.book} times, the broker ${killed.broker} times and both ${killed.both} times in ${seconds.toFixed(0)} s
${rest} orders acknowledged over REST with ${fills} fills, ${binary} through the binary port; ${trades} trades at the consumer (${repeated} were redelivered and skipped)
${faults.length === 0 ? '0 orders lost, 0 trades duplicated, 0 missing, 0 different' : `${faults.length} faults:\n${faults.join('\n')}`}\n`,
);
if (report.events !== undefined)
  process.stdout.write(
    `Kafka's console consumer read ${trades} trades and ${report.events} account events once, in order\n`,
  );
process.exitCode = faults.length === 0 ? 0 : 1;
