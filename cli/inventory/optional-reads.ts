import { KubeApiError } from '@sluice/runtime';
import { messageOf } from '../plugin/errors.ts';

export function hasStatus(error: unknown, status: number): boolean {
  return error instanceof KubeApiError && error.status === status;
}

export function isForbidden(error: unknown): boolean {
  return hasStatus(error, 403);
}

/** Handles the failure of a read that the user may not be allowed. */
export function ignoreForbidden(error: unknown): undefined {
  if (!isForbidden(error)) throw error;
}

/** Tracks reads that a command can do without, so that it can report what it did not see. */
export class OptionalReads {
  readonly #failures = new Set<string>();

  /** Resolves to undefined if `read` fails. */
  async attempt<T>(subject: string, read: Promise<T>): Promise<T | undefined> {
    try {
      return await read;
    } catch (error) {
      this.#failures.add(`${subject} (${isForbidden(error) ? 'forbidden' : messageOf(error)})`);
      return undefined;
    }
  }

  /** Each failed read with its cause, such as `nodes (forbidden)`. */
  get failures(): string[] {
    return [...this.#failures].sort();
  }
}
