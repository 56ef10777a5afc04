import { eventually, type KubeClient } from '@sluice/runtime';
import { during, type Screen, type Step } from '../../../cli/screen/screen.ts';
import type { Kubectl } from '../deploy/kubectl.ts';
import { DEMO_NAMESPACE } from './endpoints.ts';
import { OUTAGE_PATIENCE } from './request.ts';

/** What the steps of the demo act on. */
export interface Demo {
  readonly screen: Screen;
  readonly kubectl: Kubectl;
  readonly client: KubeClient;
}

/** A command as a user would type it, and a function that runs it and resolves to its output. */
export interface Command {
  readonly text: string;
  run(): Promise<string>;
}

export function kubectlCommand({ kubectl }: Demo, ...args: readonly string[]): Command {
  const words = ['-n', DEMO_NAMESPACE, ...args];
  const quoted = words.map((word) => (/^[\w=,./-]+$/.test(word) ? word : `'${word}'`));
  return { text: `kubectl ${quoted.join(' ')}`, run: () => kubectl(...words) };
}

/** Prints a command, runs it, and prints its output. */
export async function show({ screen }: Demo, { text, run }: Command): Promise<void> {
  screen.line(`$ ${text}`);
  const output = (await run()).trimEnd();
  if (output !== '') screen.line(output);
}

/** Runs one step of the demo under its own heading. `work` resolves to the result that is printed. */
export function perform({ screen }: Demo, title: string, work: (step: Step) => Promise<string>): Promise<string> {
  screen.line(`\n# ${title}`);
  return during(screen, title, work, (result) => result);
}

/** Polls `observe`, which returns the current state in words and whether it is the awaited one. Resolves to those words. */
export function reached(step: Step, observe: () => Promise<{ state: string; isReached: boolean }>): Promise<string> {
  return eventually('the step to complete', { ...OUTAGE_PATIENCE, everyMs: 250 }, async () => {
    const { state, isReached } = await observe();
    step.update(state);
    if (isReached) return state;
    throw new Error(state);
  });
}

/** Returns the longest time without a response between `startMs` and `endMs`. `responsesMs` are ascending times. */
export function longestPause(responsesMs: readonly number[], startMs: number, endMs: number): number {
  const times = [startMs, ...responsesMs.filter((atMs) => atMs > startMs && atMs < endMs), endMs];
  return Math.round(times.reduce((longest, atMs, index) => Math.max(longest, atMs - (times[index - 1] ?? atMs)), 0));
}
