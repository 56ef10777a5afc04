import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { during, type Screen } from '../../../cli/screen/screen.ts';
import { digestOf, exists, writeWhole } from './files.ts';

/** The context that is passed to a step's `run` function. */
export interface StepContext {
  /** Path of the log file for the output of the step's commands. */
  readonly log: string;
  readonly signal: AbortSignal;
}

/** A unit of work whose result is cached. It runs again only if a dependency has changed or its result is missing. */
export interface Step {
  readonly name: string;
  /** The version that is displayed next to the step's name. Like `inputs`, a change makes the step run again. */
  readonly version: string;
  /**
   * The versions, flags and file digests that determine the step's result, in addition to the steps named in `after`.
   */
  readonly inputs: readonly string[];
  /** Names of the steps whose results this one uses. */
  readonly after: readonly string[];
  /** Files or folders that exist when the step is done. */
  readonly outputs: readonly string[];
  /** Checks whether a result that is not a file, such as an image in the container engine, still exists. */
  readonly present?: () => Promise<boolean>;
  /**
   * The queue that the step runs in. Steps in the same lane run sequentially. A `compile` step uses all CPU cores, a
   * `download` step waits for conda-forge, and a `fetch` step waits for apt or the container engine.
   */
  readonly lane: 'compile' | 'download' | 'fetch';
  /** `report` prints a line for the user. */
  readonly run: (context: StepContext & { readonly report: (line: string) => void }) => Promise<void>;
}

/** The record that is saved for a completed step. */
interface Stamp {
  readonly digest: string;
}

/**
 * Computes each step's digest from its inputs and the digests of its dependencies, so that a change invalidates all
 * dependent steps.
 */
function stepDigests(steps: readonly Step[]): ReadonlyMap<string, string> {
  const digests = new Map<string, string>();
  for (const { name, version, inputs, after } of steps) {
    const before = after.map((earlier) => {
      const digest = digests.get(earlier);
      if (digest === undefined) throw new Error(`step ${name} is listed before its dependency ${earlier}`);
      return digest;
    });
    digests.set(name, digestOf([name, version, ...inputs, ...before]));
  }
  return digests;
}

export interface RunOptions {
  readonly stamps: string;
  readonly logs: string;
  readonly screen: Screen;
  readonly signal: AbortSignal;
}

/**
 * Runs the steps that are not cached, each after its dependencies and one at a time per lane. `steps` must be in
 * topological order. Rejects with the first failure after all running steps have stopped.
 */
export async function runSteps(steps: readonly Step[], options: RunOptions): Promise<void> {
  const { stamps, logs } = options;
  mkdirSync(stamps, { recursive: true });
  mkdirSync(logs, { recursive: true });
  const digests = stepDigests(steps);
  const done = new Map<string, Promise<void>>();
  const lanes = new Map<Step['lane'], Promise<unknown>>();
  const stop = new AbortController();
  const signal = AbortSignal.any([options.signal, stop.signal]);

  for (const step of steps) {
    const digest = digests.get(step.name) ?? '';
    const before = Promise.all(step.after.map((name) => done.get(name)));
    const work = before.then(async () => {
      if (readStamp(stamps, step.name)?.digest === digest && (await isPresent(step))) return;
      const lane = Promise.resolve(lanes.get(step.lane)).catch(() => {});
      const turn = lane.then(() => build(step, digest, { ...options, signal }));
      lanes.set(step.lane, turn);
      await turn;
    });
    work.catch(() => stop.abort());
    done.set(step.name, work);
  }
  const results = await Promise.allSettled(done.values());
  const failures = results.filter((result) => result.status === 'rejected').map(({ reason }) => reason as unknown);
  const first = failures.find((error) => (error as Error).name !== 'AbortError') ?? failures[0];
  if (first !== undefined) throw first;
}

async function build(step: Step, digest: string, { stamps, logs, screen, signal }: RunOptions): Promise<void> {
  signal.throwIfAborted();
  const context = { log: join(logs, `${step.name}.log`), signal, report: screen.line };
  await during(
    screen,
    step.name,
    () => step.run(context),
    () => step.version,
  );
  await writeWhole(stampPath(stamps, step.name), JSON.stringify({ digest } satisfies Stamp));
}

/**
 * Returns the steps that are not cached. It does not predict how running them affects the steps that depend on them.
 */
export async function stepsToDo(steps: readonly Step[], stamps: string): Promise<Step[]> {
  const digests = stepDigests(steps);
  const fresh = await Promise.all(
    steps.map(
      async (step) => readStamp(stamps, step.name)?.digest === digests.get(step.name) && (await isPresent(step)),
    ),
  );
  return steps.filter((_, index) => !fresh[index]);
}

async function isPresent(step: Step): Promise<boolean> {
  const found = await Promise.all(step.outputs.map(exists));
  // If the check fails, for example because the container engine is down, the step runs again.
  return found.every(Boolean) && (await (step.present?.().catch(() => false) ?? true));
}

function stampPath(stamps: string, name: string): string {
  return join(stamps, `${name}.json`);
}

function readStamp(stamps: string, name: string): Stamp | undefined {
  try {
    return JSON.parse(readFileSync(stampPath(stamps, name), 'utf8')) as Stamp;
  } catch {
    return undefined;
  }
}
