import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, openSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually, HopelessError, type Patience } from '@sluice/runtime';

/** A running control plane process. */
export interface ServerProcess {
  readonly name: string;
  readonly pid: number;
  /** Resolves to undefined while the process runs, and otherwise to a message with its exit status and log tail. */
  ended(): Promise<string | undefined>;
  /** Sends SIGTERM, then SIGKILL after 5 s, and resolves when the process has exited. */
  stop(): Promise<void>;
}

const setpriv = ['/usr/bin/setpriv', '/bin/setpriv'].find((path) => existsSync(path));

/**
 * Wraps `command` so that the kernel kills the child when this process exits for any reason. A killed test run then
 * leaves no API server behind. Has no effect if setpriv is not installed.
 */
export function killedWithParent(command: readonly string[]): readonly string[] {
  return setpriv === undefined ? command : [setpriv, '--pdeathsig', 'KILL', ...command];
}

/** Starts `command`; its output goes to `<directory>/<name>.log`. */
export function startServer(name: string, command: readonly string[], directory: string): ServerProcess {
  const log = join(directory, `${name}.log`);
  const file = openSync(log, 'a');
  const [program = '', ...args] = killedWithParent(command);
  const child = spawn(program, args, { stdio: ['ignore', file, file], cwd: directory });
  const exited = new Promise<void>((settle) => {
    child.once('exit', () => settle());
    child.once('error', () => settle());
  });
  return {
    name,
    pid: child.pid ?? 0,
    ended: () => describeEnd(name, child, log),
    stop: () => stop(child, exited),
  };
}

/** Like `eventually`, but rejects at once, with the tail of its log, if one of `servers` exits first. */
export function whileRunning<T>(
  servers: readonly ServerProcess[],
  what: string,
  patience: Patience,
  probe: () => Promise<T | undefined | false>,
): Promise<T> {
  return eventually(what, patience, async () => {
    for (const server of servers) {
      const end = await server.ended();
      if (end !== undefined) throw new HopelessError(end);
    }
    return probe();
  });
}

async function describeEnd(name: string, child: ChildProcess, log: string): Promise<string | undefined> {
  if (child.pid !== undefined && child.exitCode === null && child.signalCode === null) return undefined;
  const tail = (await readFile(log, 'utf8')).trimEnd().split('\n').slice(-5).join('\n');
  return `${name} exited (${child.signalCode ?? child.exitCode ?? 'not started'}); last lines of ${log}:\n${tail}`;
}

async function stop(child: ChildProcess, exited: Promise<void>): Promise<void> {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  child.kill('SIGTERM');
  const hard = setTimeout(() => child.kill('SIGKILL'), 5000);
  await exited;
  clearTimeout(hard);
}
