import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';

// Requests from the leak check to a process under test, over the IPC channel of Node.js. One request is in flight at a time.

const TIMEOUT_MS = 120_000;

/** In the child process: responds to requests with this name. */
export function respondTo(name: string, respond: () => unknown): void {
  process.on('message', async (request) => {
    if (request === name) process.send?.({ response: await respond() });
  });
}

/** Resolves to the next value that the child sends. Rejects if it exits first or does not respond. */
export async function nextResponse<T>(child: ChildProcess): Promise<T> {
  const exited = new AbortController();
  const onExit = (): void => exited.abort();
  child.once('exit', onExit);
  try {
    const [message] = await once(child, 'message', {
      signal: AbortSignal.any([exited.signal, AbortSignal.timeout(TIMEOUT_MS)]),
    });
    return (message as { response: T }).response;
  } catch (error) {
    const reason = exited.signal.aborted ? `exited with ${child.exitCode ?? child.signalCode}` : 'did not respond';
    throw new Error(`${child.spawnargs.find((word) => word.endsWith('.js'))} ${reason}.`, { cause: error });
  } finally {
    child.off('exit', onExit);
  }
}

export function request<T>(child: ChildProcess, name: string): Promise<T> {
  const response = nextResponse<T>(child);
  child.send(name);
  return response;
}
