import { type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { eventually, HopelessError } from '@sluice/runtime/clock';
import { onTestFinished } from 'vitest';
import { freePorts } from '../../../../test-harness/control-plane/free-ports.ts';

export interface Served {
  readonly url: string;
  /** Sends a JSON request and returns the response body. Rejects unless the status is 2xx. */
  post(path: string, body?: object): Promise<unknown>;
  /** Sends SIGKILL and resolves when the process has exited. */
  kill(): Promise<void>;
}

/**
 * Starts the command that `command` returns for a free port, and resolves when `readyPath` responds with 2xx. The
 * process is killed after the test.
 */
export async function serve(
  command: (port: string) => readonly string[],
  readyPath: string,
  options: SpawnOptions,
): Promise<Served> {
  const [port] = await freePorts(1);
  const [program = '', ...args] = command(`${port}`);
  const child = spawn(program, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
  const closed = once(child, 'close');
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL');
    await closed;
  };
  onTestFinished(kill);
  const url = `http://127.0.0.1:${port}`;
  await eventually(`${program} is ready`, { limitMs: 600_000, everyMs: 100 }, async () => {
    if (child.exitCode !== null || child.signalCode !== null) throw new HopelessError(`${program} exited:\n${output}`);
    return (await fetch(url + readyPath).catch(() => undefined))?.ok;
  });
  const post = async (path: string, body?: object): Promise<unknown> => {
    const json = body && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    const response = await fetch(url + path, { method: 'POST', ...json });
    if (!response.ok) throw new Error(`${path} returned ${response.status}: ${await response.text()}`);
    return response.json();
  };
  return { url, post, kill };
}
