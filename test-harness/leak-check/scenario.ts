import { type ChildProcess, spawn } from 'node:child_process';

export type Size = 'short' | 'full';

/** What a scenario needs to start. */
export interface ScenarioContext {
  readonly size: Size;
  /** An empty folder inside the checkout, so that bundles in it can import from `node_modules`. */
  readonly folder: string;
  /** Environment variables that preload the probe into a Node.js process. */
  readonly probeEnv: Readonly<Record<string, string>>;
  /** Resolves to the path of an administrator's kubeconfig for an API server with the CRDs installed. */
  readonly kubeconfig: () => Promise<string>;
  /** Registers a cleanup step. Steps run in reverse order, even if the scenario fails. */
  readonly defer: (cleanUp: () => unknown) => void;
}

export interface MeasuredProcess {
  readonly name: string;
  readonly child: ChildProcess;
  /**
   * The names of the process's long-lived worker threads. The process is measured only while exactly these workers are
   * running.
   */
  readonly workers: readonly string[];
}

/** A leak check scenario: the running programs under test, and the load that exercises them. */
export interface Scenario {
  readonly processes: readonly MeasuredProcess[];
  /** Does `rounds` equal units of work, and resolves once the programs have finished it and are idle. Rejects if any of it failed. */
  work(rounds: number): Promise<void>;
}

/** Starts a bundle with the probe. Its output goes to stderr, because stdout is reserved for the result. */
export function startProgram(
  { probeEnv, defer }: ScenarioContext,
  command: readonly string[],
  env: Readonly<Record<string, string>> = {},
): ChildProcess {
  const child = spawn(process.execPath, command, {
    env: { ...process.env, ...probeEnv, ...env },
    stdio: ['ignore', 2, 2, 'ipc'],
  });
  const exited = new Promise((resolve) => child.once('exit', resolve));
  defer(() => {
    child.kill('SIGKILL');
    return exited;
  });
  return child;
}
