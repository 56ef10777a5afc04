/**
 * `make test` and `make test-long`: runs the stages of the tier that SLUICE_TEST_TIER selects. Prints the
 * time of each stage, the stages that lack a prerequisite, and a machine-readable total: `N passed, N failed`.
 */
import { mkdirSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterError } from '../../hack/local/cluster/errors.ts';
import { rejectFlagsTakenByNpm } from '../../hack/local/install/npm-flags.ts';
import { createCommand } from '../../libraries/kit/flags.ts';
import { runProgram } from '../../libraries/kit/program.ts';
import repository from '../../package.json' with { type: 'json' };
import { SHARED_BUNDLES_VARIABLE } from '../programs.ts';
import { tier } from '../tier.ts';
import { describeFailures } from './failures.ts';
import { findMissing } from './preflight.ts';
import { reports, runStage } from './run-stage.ts';
import { describeBlocked, describeLinuxTests, requiresEveryStage, selectStages, systemProblem } from './selection.ts';
import { line, runSideBySide } from './side-by-side.ts';
import { stages } from './stages.ts';

const DURATION = 'On two cores, the tests take 15 to 60 minutes, depending on the processor and the caches.';

async function main(): Promise<void> {
  rejectFlagsTakenByNpm('npm test', ['stages', 'list'], process.env);
  const values = createCommand('npm test --', 'Runs the test stages whose prerequisites exist.', repository.version)
    .option('--stages <names>', 'run only these comma-separated stages, and fail if one lacks a prerequisite')
    .option('--only <names>', 'the same as --stages')
    .option('--list', 'list the stages')
    .parse()
    .opts<{ stages?: string; only?: string; list?: boolean }>();
  const all = stages(process.execPath, tier);
  if (values.list === true) {
    for (const stage of all) console.log(`${stage.name.padEnd(12)} ${stage.about}`);
    return;
  }
  const wanted = (values.stages ?? values.only)?.split(',');
  const unknown = wanted?.filter((name) => !all.some((stage) => stage.name === name)) ?? [];
  if (unknown.length > 0) {
    console.error(
      `Unknown stage ${unknown.join(', ')}. The ${tier} tier has: ${all.map(({ name }) => name).join(', ')}`,
    );
    process.exit(2);
  }
  const chosen = all.filter((stage) => wanted === undefined || wanted.includes(stage.name));
  const supported = chosen.filter((stage) => systemProblem(stage, process.platform) === undefined);
  const missing = await findMissing(supported, console.log).catch((error) => {
    console.error(error instanceof ClusterError ? error.message : error);
    process.exit(1);
  });
  const selection = selectStages(chosen, missing, process.platform);
  const isComplete = selection.blocked.length === 0;
  if (!isComplete && requiresEveryStage(process.env, wanted !== undefined)) {
    console.error(['No test ran, because prerequisites are missing:', ...selection.remedies].join('\n'));
    process.exit(1);
  }
  if (!isComplete) console.log(`${selection.blocked.length} stages lack prerequisites. The summary lists them.`);
  if (wanted === undefined && tier === 'short' && isComplete) console.log(DURATION);
  const quick = selection.runnable.filter((stage) => stage.quick === true);
  const slow = selection.runnable.filter((stage) => stage.quick !== true);
  mkdirSync(reports, { recursive: true });
  using bundles = mkdtempDisposableSync(join(tmpdir(), 'sluice-bundles-'));
  process.env[SHARED_BUNDLES_VARIABLE] = bundles.path;
  const started = performance.now();
  const outcomes = await runSideBySide(quick);
  for (const [index, stage] of slow.entries()) {
    console.log(`\n[${index + 1}/${slow.length}] ${stage.name}: ${stage.about}`);
    const isGreen = wanted === undefined && [...outcomes.values()].every(({ failed }) => failed === 0);
    const outcome = await runStage(stage, isGreen ? stage.whenGreen : []);
    process.stdout.write(outcome.output);
    outcomes.set(stage, outcome);
  }
  const total = { passed: 0, failed: 0 };
  for (const { passed, failed } of outcomes.values()) {
    total.passed += passed;
    total.failed += failed;
  }
  const summary = slow.length > 0 ? [...outcomes].map(([stage, outcome]) => line(stage, outcome)) : [];
  summary.push(`  total (${tier} tier) ${Math.round((performance.now() - started) / 1000)} s`);
  summary.push(
    ...describeBlocked(selection),
    ...describeLinuxTests([...outcomes.values()].flatMap(({ needLinux }) => needLinux ?? [])),
    ...describeFailures(
      [...outcomes].flatMap(([{ name }, { failures }]) => failures.map((failure) => `${name}: ${failure}`)),
    ),
  );
  console.log(`\n${summary.join('\n')}\n\n${total.passed} passed, ${total.failed} failed`);
  process.exitCode = total.failed === 0 ? 0 : 1;
}

await runProgram(main);
