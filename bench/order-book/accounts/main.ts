import { execFile } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { emptyFolder } from '../../../hack/local/cluster/files.ts';
import { workingTree } from '../../../test-harness/stored-formats/source-tree.ts';
import { RECORD_BYTES } from '../../../workloads/order-book/exchange/record.ts';
import { recordFigures } from '../../figures/record.ts';
import { type BundledProgram, bundled } from '../bundled.ts';
import { OrderFlow } from '../order-flow.ts';
import { compareSetups } from '../report.ts';
import { SHAPE } from './open-book.ts';

const [ACCOUNTS, RESTING, WARM_UP, TIMED] = [1_000, 100_000, 2_000_000, 4_000_000];

interface Result {
  readonly perSecond: number;
  readonly trades: number;
  readonly rejected: number;
}

const run = promisify(execFile);
const rounds = Number(process.env.ROUNDS || 9);
const cache = join(workingTree.root, '.cache/bench-order-book');
const workload = join(cache, 'accounts.records');
const shared = [workload, `${ACCOUNTS}`, `${WARM_UP}`];

async function writeWorkload(): Promise<void> {
  const records = new Uint8Array((WARM_UP + TIMED) * RECORD_BYTES);
  const flow = new OrderFlow(1, { ...SHAPE, accounts: ACCOUNTS });
  flow.fillResting(records.subarray(0, RESTING * RECORD_BYTES), 1);
  flow.fillMixed(records.subarray(RESTING * RECORD_BYTES), 1);
  await mkdir(cache, { recursive: true });
  await writeFile(workload, records);
}

async function play({ command: [program = '', ...args], env }: BundledProgram, variant: string): Promise<Result> {
  return JSON.parse((await run(program, [...args, variant], { env })).stdout) as Result;
}

async function exchangeCore(): Promise<BundledProgram> {
  const [cwd, target] = [join(import.meta.dirname, 'exchange-core'), join(cache, 'exchange-core')];
  // Maven keeps the versions that an earlier run has copied.
  await emptyFolder(target);
  await run('mvn', ['-q', '-B', `-Dbench.target=${target}`, 'dependency:copy-dependencies'], { cwd });
  // Chronicle, which exchange-core uses, needs these internals of the JDK.
  const opens = ['sun.nio.ch', 'java.lang', 'java.lang.reflect', 'java.nio', 'jdk.internal.ref', 'jdk.internal.misc'];
  const flags = ['-XX:+UseParallelGC', '-Xms4g', ...opens.map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`)];
  const command = ['java', ...flags, '-cp', join(target, 'dependency/*'), join(cwd, 'Play.java'), ...shared];
  return { command, env: process.env };
}

console.error('Building the programs and the workload.');
await writeWorkload();
const sluice = await bundled(join(import.meta.dirname, 'play.ts'), shared);
const java = await exchangeCore();
const setups = {
  plain: () => play(sluice, 'plain'),
  balances: () => play(sluice, 'balances'),
  'exchange-core, BLOCKING': () => play(java, 'BLOCKING'),
  'exchange-core, YIELDING': () => play(java, 'YIELDING'),
};
const results = await compareSetups(setups, rounds, { 'Commands per second': ({ perSecond }) => perSecond });
const trials = Object.values(results).flatMap((own = []) => own);
const outcomes = new Set(trials.map(({ trades, rejected }) => `${trades} trades, ${rejected} rejections`));
if (outcomes.size > 1) throw new Error(`The programs did not do the same work: ${[...outcomes].join('; ')}.`);
const rates = (name: keyof typeof setups): number[] => (results[name] ?? []).map(({ perSecond }) => perSecond);
const ours = rates('balances');
const cores = [rates('exchange-core, BLOCKING'), rates('exchange-core, YIELDING')];
await recordFigures('accounts', {
  toExchangeCore: { ours, peer: ours.map((_, round) => Math.max(...cores.map((one) => one[round] ?? 0))) },
  toPlain: { ours, peer: rates('plain') },
});
