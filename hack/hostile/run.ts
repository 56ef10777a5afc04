import { type ServerCase, startWorld } from './world.ts';

/** What the cases at the API server came to. */
export interface ServerRun {
  readonly cases: number;
  readonly operatorRestarts: number;
  readonly foreignObjectsChanged: number;
  readonly operatorPeakMB: number;
  /** One sentence for each case that failed. */
  readonly failures: readonly string[];
}

const SAMPLE_MS = 50;

/** Runs the cases against one operator, in one namespace. `progress` hears of each as it ends. */
export async function runServerCases(
  cases: readonly ServerCase[],
  progress: (line: string) => void,
): Promise<ServerRun> {
  const world = await startWorld('hostile');
  let peak = 0;
  const sampler = setInterval(() => {
    peak = Math.max(peak, world.operator().residentBytes());
  }, SAMPLE_MS);
  const failures: string[] = [];
  try {
    for (const [index, { name, run }] of cases.entries()) {
      const started = performance.now();
      const failure = await run(world).then(
        () => undefined,
        (error: unknown) => `${name}: ${error instanceof Error ? error.message : String(error)}`.slice(0, 1_000),
      );
      if (failure !== undefined) failures.push(failure);
      const seconds = ((performance.now() - started) / 1_000).toFixed(1);
      progress(
        `${index + 1}/${cases.length} ${failure === undefined ? 'borne' : 'FAILED'} in ${seconds} s: ${failure ?? name}`,
      );
    }
    const changed = await world.changed();
    const figures = {
      cases: cases.length,
      operatorRestarts: world.operatorRestarts(),
      foreignObjectsChanged: changed.length,
    };
    const written = changed.map((object) => `${object} was written`);
    return { ...figures, operatorPeakMB: Math.round(peak / 2 ** 20), failures: [...failures, ...written] };
  } finally {
    clearInterval(sampler);
    await world.stop();
  }
}
