import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pause, systemClock } from '@sluice/runtime';
import { expect } from 'vitest';
import { during, type Step } from '../../cli/screen/screen.ts';
import { drill } from '../fixtures/drill.ts';
import { choiceVariable } from '../fixtures/variables.ts';
import { deployWorkloads } from './alert-drill/deploy.ts';
import { DrillEnvironment, TRANSCRIPTS } from './alert-drill/drill-environment.ts';
import { checkExpressions, shippedExpressions } from './alert-drill/expressions.ts';
import type { Fault } from './alert-drill/faults/fault.ts';
import { faults } from './alert-drill/faults/index.ts';
import { runFault } from './alert-drill/run-fault.ts';
import { pagesDuringUpgrades } from './alert-drill/upgrades.ts';
import { verdictOf } from './alert-drill/verdict.ts';

/** The delay between concurrent faults, which spreads the CPU load of their pod starts and commands. */
const STAGGER_MS = 4_000;
const UPGRADES = 'upgrades';
/** The names of the parts that can be selected. */
const parts = [UPGRADES, ...faults.map(({ name }) => name)];
const selected = process.env.ONLY
  ? process.env.ONLY.split(',').map((ONLY) => choiceVariable('ONLY', parts, { ONLY }))
  : parts;

drill(
  'each fault fires its alert, and its runbook remedies it',
  ['app-deployment', 'operator', 'order-book', 'sequence-counter'],
  async (context) => {
    const environment = await DrillEnvironment.prepare(context);
    const start = new Date();
    const failures: string[] = [];
    const check = <T>(title: string, work: (step: Step) => Promise<T>): Promise<T | undefined> =>
      during(context.screen, title, work).catch((error: Error) => void failures.push(`${title}: ${error.message}`));

    const chosen = faults.filter(({ name }) => selected.includes(name));
    const {
      early = [],
      concurrent = [],
      exclusive = [],
    } = Object.groupBy(chosen, (fault) => fault.schedule ?? 'concurrent');
    const hasUpgrades = selected.includes(UPGRADES);
    const deployed = [...new Set((hasUpgrades ? faults : chosen).map(({ workload }) => workload))];
    await during(context.screen, 'workloads', (step) => deployWorkloads(environment, deployed, step));

    const run = (fault: Fault) => runFault(environment, fault);
    const started = early.map(run);
    const faulty = early.map(({ workload }) => workload);
    const workloads = deployed.filter((workload) => !faulty.includes(workload));
    const falsePages = hasUpgrades
      ? await check(UPGRADES, (step) => pagesDuringUpgrades(environment, { workloads, faulty }, step))
      : undefined;
    for (const fault of concurrent) {
      started.push(run(fault));
      await pause(systemClock, STAGGER_MS);
    }
    const results = await Promise.all(started);
    for (const fault of exclusive) results.push(await run(fault));
    await check('all workloads ready', () =>
      Promise.all(deployed.map((workload) => environment.waitUntilReady(workload))),
    );

    // Only a run of all parts checks the expressions, because some have no data without a fault.
    if (parts.every((part) => selected.includes(part))) {
      const expressions = shippedExpressions();
      await check(`${expressions.length} expressions`, (step) => checkExpressions(expressions, start, step));
    }
    await writeFile(
      join(TRANSCRIPTS, 'notifications.json'),
      JSON.stringify(environment.fixtures.receiver.notifications, null, 2),
    );
    const verdict = verdictOf(results, falsePages);
    context.screen.line(`The commands and their output are in ${TRANSCRIPTS}`);
    context.report(verdict.summary);
    expect([...verdict.failures, ...failures]).toEqual([]);
  },
);
