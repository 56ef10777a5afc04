/**
 * Runs the fault injection campaign for all controllers, or for KIND only: RUNS runs starting at seed FIRST (default
 * 0), or the single run SEED. Each run executes a scenario against an in-memory API server with faults chosen by its
 * seed, and must reach the same final state as without faults. KIND=Lifecycle runs the simulation of an order
 * book at two sites instead.
 */
import { fork } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { type KindName, kindNames } from '@sluice/api';
import { systemClock } from '@sluice/runtime';
import type { Verdict } from '@sluice/runtime/testing';
import { createScreen } from '../../../../cli/screen/screen.ts';
import { lifecycleGoals } from '../../order-book/testing/sites/campaign.ts';
import { seedsFrom } from '../campaign.ts';
import { replay } from './replay.ts';
import { LIFECYCLE, readRequest, UsageError } from './request.ts';
import { Tally } from './tally.ts';

/** Number of runs sent to a worker at a time, which is the number of runs of one scenario. */
const BATCH_SIZE = 10;
const WORKERS = Math.min(2, availableParallelism());

async function campaign(first: number, runs: number, wanted: readonly KindName[]): Promise<number> {
  const isLifecycle = wanted.length === 0;
  const seeds = isLifecycle
    ? Array.from({ length: runs }, (_, index) => first + index)
    : seedsFrom(first, runs, wanted);
  const screen = createScreen(systemClock, process.stdout);
  const step = screen.step('fault campaign');
  const tally = new Tally();
  const onResult = (verdict: Verdict): void => {
    tally.add(verdict);
    for (const failure of verdict.failures) {
      screen.line(`SEED=${verdict.seed} ${verdict.scenario}: ${failure.slice(0, 1_500)}`);
    }
    step.update(tally.progress(runs));
  };
  await Promise.all(Array.from({ length: WORKERS }, () => work(seeds, isLifecycle, onResult)));
  if (tally.failedSeeds.length === 0) step.done(tally.progress(runs));
  else step.fail(tally.progress(runs));
  process.stdout.write(isLifecycle ? tally.coverage(lifecycleGoals()) : tally.report());
  return tally.failedSeeds.length === 0 ? 0 : 1;
}

/** Starts a worker process and feeds it batches of `seeds` until none are left. */
function work(seeds: number[], isLifecycle: boolean, onResult: (verdict: Verdict) => void): Promise<void> {
  const worker = fork(new URL('worker.ts', import.meta.url), isLifecycle ? [LIFECYCLE] : [], {
    serialization: 'advanced',
  });
  let pendingRuns = 0;
  const next = (): void => {
    const batch = seeds.splice(0, BATCH_SIZE);
    pendingRuns = batch.length;
    if (pendingRuns > 0) worker.send(batch);
    else worker.disconnect();
  };
  return new Promise((resolve, reject) => {
    worker.on('message', (verdict) => {
      onResult(verdict as Verdict);
      if (--pendingRuns === 0) next();
    });
    worker.on('exit', (code) => {
      if (pendingRuns === 0) resolve();
      else reject(new Error(`A campaign worker exited with code ${code} before it finished ${pendingRuns} runs.`));
    });
    next();
  });
}

try {
  const { runs, first, seed, wanted } = readRequest(process.env, kindNames);
  process.exitCode = seed === undefined ? await campaign(first, runs, wanted) : await replay(seed, wanted.length === 0);
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(`campaign: ${error.message}\n`);
  process.exitCode = 2;
}
