/** `make headlines`: measures the figures of the README, and writes them there and to docs/performance/targets.md. */
import { systemClock } from '@sluice/runtime';
import { createScreen, during } from '../../cli/screen/screen.ts';
import { attempt } from '../../hack/local/cluster/command.ts';
import { choiceVariable, countVariable } from '../../test-e2e/fixtures/variables.ts';
import { leaderChanges, silencesAt } from '../order-book/leader-changes.ts';
import { conditionsLine, writeSection } from '../order-book/page.ts';
import { deploySystems } from '../replicated/deploy.ts';
import { measureRounds, type Round } from '../replicated/measure.ts';
import { etcdSection } from '../replicated/page.ts';
import { type Headlines, readmeSection, targetsSection } from './page.ts';
import { type Members, snapshotCost, startBinary, startCounter, startRest, type Target } from './standalone.ts';
import { type Sustained, sustain } from './sustain.ts';

const FULL_SECONDS = 60;
const seconds = countVariable('DURATION', FULL_SECONDS, 600);
const rounds = countVariable('ROUNDS', 3, 100);
const only = choiceVariable('ONLY', ['all', 'standalone', 'etcd']);
const screen = createScreen(systemClock, process.stderr);

function sustained(title: string, start: () => Promise<Target>): Promise<Sustained> {
  return during(screen, title, async () => {
    const target = await start();
    return sustain(target.run, seconds, screen.line).finally(target.stop);
  });
}

function snapshotCosts(members: Members): Promise<number[]> {
  return during(screen, members === 1 ? 'snapshots' : 'snapshots, three members', async () => {
    const ratios: number[] = [];
    while (ratios.length < rounds) ratios.push(await snapshotCost(members, screen.line));
    return ratios;
  });
}

function interruptions(name: keyof typeof leaderChanges): Promise<number[]> {
  return during(screen, `leader ${name}`, () => silencesAt(leaderChanges[name], 2 * rounds));
}

/** Runs each strategy of `make rollouts` once. Failed requests fail the drill, but are a result here. */
async function rollOut(): Promise<NonNullable<Headlines['rollouts']>> {
  const env = { ...process.env, ROLLOUTS: '4', REQUESTS: '100000' };
  const { code, stdout, stderr } = await attempt(process.execPath, ['test-e2e/run-drill.ts', 'rollouts'], { env });
  if (code !== 0) console.error(stderr);
  return JSON.parse(stdout);
}

async function compareWithEtcd(): Promise<Round[]> {
  await using cleanUp = new AsyncDisposableStack();
  return await measureRounds(await deploySystems(screen, cleanUp), 3 * rounds, screen);
}

const conditions = await conditionsLine();
if (only === 'etcd') {
  console.log(etcdSection(conditions, await compareWithEtcd()));
  process.exit(0);
}
// The local processes are measured first, because even an idle cluster takes CPU time from them.
const standalone = {
  counter: await sustained('numbers', startCounter),
  rest: await sustained('REST', startRest),
  binary: await sustained('binary', () => startBinary(1)),
  binaryOfThree: await sustained('binary, three members', () => startBinary(3)),
};
const snapshots = { one: await snapshotCosts(1), three: await snapshotCosts(3) };
const changes = {
  transfer: await interruptions('transfer'),
  kill: await interruptions('kill'),
  hang: await interruptions('hang'),
};
const onKind =
  only === 'standalone'
    ? undefined
    : { replicated: await compareWithEtcd(), rollouts: await during(screen, 'rollouts', rollOut) };
const headlines: Headlines = {
  ...onKind,
  conditions,
  seconds,
  rates: standalone,
  snapshots,
  leaderChanges: changes,
};
console.log(targetsSection(headlines));
const comparison = onKind && etcdSection(conditions, onKind.replicated);
if (comparison !== undefined) console.log(`\n${comparison}`);
if (seconds >= FULL_SECONDS) {
  if (comparison !== undefined) await writeSection('etcd', comparison);
  await writeSection('targets', targetsSection(headlines));
  await writeSection('headlines', readmeSection(headlines));
}
process.exit(0);
