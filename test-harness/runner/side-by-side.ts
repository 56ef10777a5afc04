import { availableParallelism } from 'node:os';
import { type Outcome, runStage } from './run-stage.ts';
import type { Stage } from './stages.ts';

/** Formats the outcome of a stage as one summary line. */
export const line = ({ name }: Stage, { passed, failed, seconds }: Outcome): string =>
  `  ${name.padEnd(12)} ${String(passed).padStart(5)} passed ${String(failed).padStart(4)} failed ${String(seconds).padStart(6)} s`;

/**
 * Runs quick stages in parallel, one per CPU. Prints each stage's summary when it ends, and its output if it failed.
 */
export async function runSideBySide(quick: readonly Stage[]): Promise<Map<Stage, Outcome>> {
  const outcomes = new Map<Stage, Outcome>();
  const waiting = [...quick];
  const next = async (): Promise<void> => {
    for (let stage = waiting.shift(); stage !== undefined; stage = waiting.shift()) {
      const outcome = await runStage(stage);
      outcomes.set(stage, outcome);
      console.log(line(stage, outcome));
      if (outcome.failed > 0) console.log(`\n${stage.about}\n\n${outcome.output}`);
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, next));
  return outcomes;
}
