import { type ServerCase, startEnvironment } from './hostile-environment.ts';

/** The results of the API server test cases. */
export interface ServerRun {
  readonly cases: number;
  readonly operatorRestarts: number;
  readonly foreignObjectsChanged: number;
  readonly operatorPeakMB: number;
  /** One message for each failed case. */
  readonly failures: readonly string[];
}

const SAMPLE_MS = 50;

/** Runs the cases against one operator in one namespace. `progress` receives a line when each case finishes. */
export async function runServerCases(
  cases: readonly ServerCase[],
  progress: (line: string) => void,
): Promise<ServerRun> {
  const environment = await startEnvironment('hostile');
  let peak = 0;
  const sampler = setInterval(() => {
    peak = Math.max(peak, environment.operator().residentBytes());
  }, SAMPLE_MS);
  const failures: string[] = [];
  try {
    for (const [index, { name, run }] of cases.entries()) {
      const started = performance.now();
      const failure = await run(environment).then(
        () => undefined,
        (error: unknown) => `${name}: ${error instanceof Error ? error.message : String(error)}`.slice(0, 1_000),
      );
      if (failure !== undefined) failures.push(failure);
      const seconds = ((performance.now() - started) / 1_000).toFixed(1);
      progress(
        `${index + 1}/${cases.length} ${failure === undefined ? 'passed' : 'FAILED'} in ${seconds} s: ${failure ?? name}`,
      );
    }
    const changed = await environment.changed();
    const figures = {
      cases: cases.length,
      operatorRestarts: environment.operatorRestarts(),
      foreignObjectsChanged: changed.length,
    };
    const written = changed.map((object) => `the foreign object ${object} was modified or deleted`);
    return { ...figures, operatorPeakMB: Math.round(peak / 2 ** 20), failures: [...failures, ...written] };
  } finally {
    clearInterval(sampler);
    await environment.stop();
  }
}
