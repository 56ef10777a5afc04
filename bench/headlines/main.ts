/** `make headlines`: measures order books through leader changes, snapshots and scaling, and compares them with etcd. */
import { systemClock } from '@sluice/runtime';
import { createScreen, during } from '../../cli/screen/screen.ts';
import { run } from '../../hack/local/cluster/command.ts';
import { choiceVariable, countVariable } from '../../test-e2e/fixtures/variables.ts';
import type { Samples } from '../figures/catalog.ts';
import { recordFigures } from '../figures/record.ts';
import { leaderChanges, silencesAt } from '../order-book/leader-changes.ts';
import { conditionsLine } from '../order-book/report.ts';
import { deploySystems } from '../replicated/deploy.ts';
import { measureRounds } from '../replicated/measure.ts';
import { etcdSamples, etcdTable } from '../replicated/page.ts';
import { failoverLatency } from './failover.ts';
import { sustainedRates } from './sizing.ts';
import { type Members, snapshotCost } from './snapshot-cost.ts';

const seconds = countVariable('DURATION', 300, 600);
const rounds = countVariable('ROUNDS', 5, 100);
const only = choiceVariable('ONLY', ['all', 'sustained', 'standalone', 'etcd', 'failover', 'drills']);
const screen = createScreen(systemClock, process.stderr);

async function sustained(): Promise<void> {
  const samples = await sustainedRates(screen, seconds);
  console.log(JSON.stringify(samples));
  await recordFigures('headlines ONLY=sustained', samples);
}

async function failover(): Promise<void> {
  const samples = await failoverLatency(screen, rounds);
  console.log(JSON.stringify(samples));
  await recordFigures('headlines ONLY=failover', samples);
}

function snapshotCosts(members: Members): Promise<Samples> {
  return during(screen, members === 1 ? 'snapshots' : 'snapshots, three members', async () => {
    const costs = [];
    while (costs.length < rounds) costs.push(await snapshotCost(members, screen.line));
    return { ours: costs.map(({ withSnapshots }) => withSnapshots), peer: costs.map(({ without }) => without) };
  });
}

async function interruptions(name: keyof typeof leaderChanges): Promise<Samples> {
  return { ours: await during(screen, `leader ${name}`, () => silencesAt(leaderChanges[name], rounds)) };
}

async function standalone(): Promise<void> {
  const samples = {
    snapshots: await snapshotCosts(1),
    snapshotsOfThree: await snapshotCosts(3),
    transfer: await interruptions('transfer'),
    kill: await interruptions('kill'),
    hang: await interruptions('hang'),
  };
  console.log(JSON.stringify(samples));
  await recordFigures('headlines ONLY=standalone', samples);
}

async function etcd(): Promise<void> {
  const conditions = await conditionsLine();
  await using cleanUp = new AsyncDisposableStack();
  const measured = await measureRounds(await deploySystems(screen, cleanUp), rounds, screen);
  console.log(`${conditions}\n\n${etcdTable(measured)}`);
  await recordFigures('headlines ONLY=etcd', etcdSamples(measured));
}

async function runDrill<Report>(name: string, variables: NodeJS.ProcessEnv): Promise<Report> {
  const env = { ...process.env, ONLY: '', ...variables };
  const report = await during(screen, name, () => run(process.execPath, ['test-e2e/run-drill.ts', name], { env }));
  console.log(report.trim());
  return JSON.parse(report);
}

async function drills(): Promise<void> {
  type Scaling = { readonly steps: readonly { readonly gapMs: number }[] };
  const updates = await runDrill<{ gapMs: { p99: number } }>('book-upgrade', { ROLLS: `${rounds}` });
  const { steps } = await runDrill<Scaling>('book-scale', { ORDERS: '1000000' });
  const gaps = steps.map(({ gapMs }) => gapMs);
  await recordFigures('headlines ONLY=drills', {
    update: { ours: [updates.gapMs.p99] },
    scale: { ours: [Math.max(...gaps)] },
  });
}

// The local processes are measured first, because even an idle cluster takes CPU time from them.
for (const [name, measure] of Object.entries({ standalone, sustained, etcd, failover, drills })) {
  if (only === 'all' || only === name) await measure();
}
process.exit(0);
