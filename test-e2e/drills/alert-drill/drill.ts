import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pause, systemClock } from '@sluice/runtime';
import { during, type Step } from '../../../cli/screen/screen.ts';
import { deployWorkloads } from './deploy.ts';
import { type DrillEnvironment, TRANSCRIPTS } from './drill-environment.ts';
import { checkExpressions, shippedExpressions } from './expressions.ts';
import type { Fault } from './faults/fault.ts';
import { faults } from './faults/index.ts';
import { runFault } from './run-fault.ts';
import { pagesDuringUpgrades } from './upgrades.ts';
import { type Verdict, verdictOf } from './verdict.ts';

/** The delay between concurrent faults, which spreads the CPU load of their pod starts and commands. */
const STAGGER_MS = 4_000;
const UPGRADES = 'upgrades';
/** The names of the parts that can be selected. */
export const parts: readonly string[] = [UPGRADES, ...faults.map(({ name }) => name)];

/** Runs the selected parts. Only a run of all parts checks the expressions, because some have no data without a fault. */
export async function runDrill(drill: DrillEnvironment, selected: readonly string[]): Promise<Verdict> {
  const start = new Date();
  const failures: string[] = [];
  const check = <T>(title: string, work: (step: Step) => Promise<T>): Promise<T | undefined> =>
    during(drill.screen, title, work).catch((error: Error) => void failures.push(`${title}: ${error.message}`));

  const chosen = faults.filter(({ name }) => selected.includes(name));
  const {
    early = [],
    concurrent = [],
    exclusive = [],
  } = Object.groupBy(chosen, (fault) => fault.schedule ?? 'concurrent');
  const hasUpgrades = selected.includes(UPGRADES);
  const deployed = [...new Set((hasUpgrades ? faults : chosen).map(({ workload }) => workload))];
  await during(drill.screen, 'workloads', (step) => deployWorkloads(drill, deployed, step));

  const run = (fault: Fault) => runFault(drill, fault);
  const started = early.map(run);
  const faulty = early.map(({ workload }) => workload);
  const workloads = deployed.filter((workload) => !faulty.includes(workload));
  const falsePages = hasUpgrades
    ? await check(UPGRADES, (step) => pagesDuringUpgrades(drill, { workloads, faulty }, step))
    : undefined;
  for (const fault of concurrent) {
    started.push(run(fault));
    await pause(systemClock, STAGGER_MS);
  }
  const results = await Promise.all(started);
  for (const fault of exclusive) results.push(await run(fault));
  await check('all workloads ready', () => Promise.all(deployed.map((workload) => drill.waitUntilReady(workload))));

  if (parts.every((part) => selected.includes(part))) {
    const expressions = shippedExpressions();
    await check(`${expressions.length} expressions`, (step) => checkExpressions(expressions, start, step));
  }
  await writeFile(
    join(TRANSCRIPTS, 'notifications.json'),
    JSON.stringify(drill.fixtures.receiver.notifications, null, 2),
  );
  const verdict = verdictOf(results, falsePages);
  return { ...verdict, failures: [...verdict.failures, ...failures] };
}
