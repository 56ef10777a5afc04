import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { checkPorts } from '../../../libraries/kit/index.ts';
import { killedWithParent } from '../../../test-harness/control-plane/server-process.ts';

/** On Windows, only the console's Ctrl-C is graceful, and `kill` is immediate. A server gets this long to exit first. */
const WINDOWS_GRACE_MS = 5_000;

export interface Server {
  /** Resolves to the base URL when the server listens. Never resolves if it exits first. */
  readonly address: Promise<string>;
  /** Resolves to the exit code, which is null after a signal. */
  readonly exited: Promise<number | null>;
  /** Starts a graceful shutdown. */
  stop(): void;
}

/**
 * Starts a standalone program on `port`, or on any free port if that one is in use. Its errors and logs are printed,
 * but not its startup banner.
 */
export async function startServer(program: string, port: number, flags: readonly string[]): Promise<Server> {
  const isWindows = process.platform === 'win32';
  const isFree = await checkPorts('127.0.0.1', [port]).then(
    () => true,
    () => false,
  );
  if (!isFree) console.log(`Port ${port} is not available, so another one is used.`);
  const listen = ['--host', '127.0.0.1', '--port', String(isFree ? port : 0)];
  const [command = '', ...args] = killedWithParent([process.execPath, program, ...listen, ...flags]);
  // In its own process group, the server does not get Ctrl-C in addition to `stop`. A second signal would abort its shutdown.
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'], detached: !isWindows });
  const address = Promise.withResolvers<string>();
  createInterface(child.stdout).on('line', (line) => {
    if (line.startsWith('{')) return console.log(line);
    const [url] = /http:\/\/127\.0\.0\.1:\d+/.exec(line) ?? [];
    if (url !== undefined) address.resolve(url);
  });
  const exited = once(child, 'close').then(([code]) => code as number | null);
  const kill = (): void => void child.kill('SIGTERM');
  const stop = isWindows ? (): void => void setTimeout(kill, WINDOWS_GRACE_MS).unref() : kill;
  return { address: address.promise, exited, stop };
}
