import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { programPath } from '../../../test-harness/programs.ts';

export interface StandaloneProcess {
  readonly url: string;
  /** Requests one number. Resolves to it, or to the code and detail of the error. */
  next(): Promise<string>;
  /** Returns what the process has printed so far. */
  output(): string;
  end(signal: NodeJS.Signals): Promise<void>;
}

/** Runs `sluice-counter` with its own home directory, and so with its own default state directory. */
export interface Machine {
  readonly home: string;
  /** Starts a server on a free port. It is killed when the test finishes. */
  start(...args: string[]): Promise<StandaloneProcess>;
  /** Runs the program until it exits. */
  run(...args: string[]): Promise<{ readonly code: number; readonly output: string }>;
}

export function createMachine(): Machine {
  const home = mkdtempSync(join(tmpdir(), 'sluice-standalone-'));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));

  function launch(args: readonly string[]) {
    const env = { ...process.env, HOME: home, XDG_STATE_HOME: '' };
    const child = spawn(process.execPath, [programPath('sequence-counter'), ...args], { env });
    const chunks: string[] = [];
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => chunks.push(String(chunk)));
    const exit = once(child, 'close').then(([code]) => ({ code: code as number, output: chunks.join('') }));
    const end = async (signal: NodeJS.Signals): Promise<void> => {
      child.kill(signal);
      await exit;
    };
    onTestFinished(() => end('SIGKILL'));
    return { child, chunks, exit, end };
  }

  return {
    home,
    run: (...args) => launch(args).exit,
    async start(...args) {
      const { child, chunks, exit, end } = launch(['--port', '0', ...args]);
      const url = await new Promise<string>((resolve, reject) => {
        child.stdout.on('data', () => {
          const address = /POST (\S+)\/v1\/next/.exec(chunks.join(''))?.[1];
          if (address !== undefined) resolve(address);
        });
        void exit.then(({ output }) => reject(new Error(output)));
      });
      const next = async (): Promise<string> => {
        const response = await fetch(`${url}/v1/next`, { method: 'POST' });
        const { value, code, detail } = (await response.json()) as Partial<Record<string, string>>;
        return value ?? `${code}: ${detail}`;
      };
      return { url, next, output: () => chunks.join(''), end };
    },
  };
}
