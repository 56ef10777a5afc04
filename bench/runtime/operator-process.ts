import { type ChildProcess, spawn } from 'node:child_process';
import { openSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { killedWithParent } from '../../test-harness/control-plane/server-process.ts';

/** An operator under test, running as a separate process. */
export interface OperatorProcess {
  readonly pid: number;
  /** Aborts if the process exits before `stop` is called. The reason contains the last lines of its log. */
  readonly failed: AbortSignal;
  /** Sends SIGTERM, followed by SIGKILL after 10 s. */
  stop(): Promise<void>;
}

/** Starts `command` and writes its output to the file `log`. */
export async function startOperator(
  command: readonly string[],
  env: Readonly<Record<string, string>>,
  log: string,
): Promise<OperatorProcess> {
  await mkdir(dirname(log), { recursive: true });
  const file = openSync(log, 'w');
  const [program = '', ...args] = killedWithParent(command);
  const child = spawn(program, args, { env: { ...process.env, ...env }, stdio: ['ignore', file, file] });
  const failed = new AbortController();
  let stopping = false;
  const ended = new Promise<void>((resolve) => {
    child.once('error', (error) => {
      failed.abort(error);
      resolve();
    });
    child.once('exit', () => {
      resolve();
      if (!stopping) void endOf(child, log).then((reason) => failed.abort(new Error(reason)));
    });
  });
  return {
    pid: child.pid ?? 0,
    failed: failed.signal,
    async stop() {
      stopping = true;
      child.kill('SIGTERM');
      const hard = setTimeout(() => child.kill('SIGKILL'), 10_000);
      await ended;
      clearTimeout(hard);
    },
  };
}

async function endOf({ exitCode, signalCode }: ChildProcess, log: string): Promise<string> {
  const lines = (await readFile(log, 'utf8')).trim().split('\n');
  return `the operator exited unexpectedly (${signalCode ?? exitCode}): ${lines.slice(-3).join('; ').slice(-300)}`;
}
