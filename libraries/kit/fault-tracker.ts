import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';

/** An error is persistent when it has lasted this long. A failover or a restart of a dependency takes less time. */
const PERSISTENT_MS = 15_000;
/** The number of log lines after which an error counts as recurring. */
const RECURRENCES = 3;
/** A recurring error has ended when it has not been logged for this long. */
const EXPIRY_MS = 45_000;
const MAX_TRACKED = 64;

/** The fields of a log line that the tracker reads. */
interface Fields {
  readonly err?: unknown;
  readonly code?: unknown;
  /** Names an error that is logged only once. It lasts until a line has the same name in `recovered`. */
  readonly failing?: string | undefined;
  readonly recovered?: string;
  /** The client that a line is about. Such a line describes no fault of this process. */
  readonly from?: unknown;
  readonly by?: unknown;
}

interface Fault {
  readonly message: string;
  readonly sinceMs: number;
  readonly isStanding: boolean;
  lastMs: number;
  lines: number;
}

/**
 * Observes the warnings and errors that `log` receives, whatever its level. Returns a function that returns the messages
 * of the persistent ones, oldest first. Deriving them from the log means that no new error can be left out of the status.
 * `expectedCodes` are the errors that a client or a planned operation causes.
 */
export function trackFaults(log: Logger, clock: Clock, expectedCodes: readonly string[] = []): () => string[] {
  const faults = new Map<string, Fault>();

  function expire(nowMs: number): void {
    for (const [key, { isStanding, lastMs }] of faults)
      if (!isStanding && nowMs - lastMs > EXPIRY_MS) faults.delete(key);
  }

  function record(fields: Fields, text: string): void {
    const { failing, code, from, by } = fields;
    if (from !== undefined || by !== undefined || expectedCodes.includes(String(code))) return;
    const nowMs = clock.monotonic();
    expire(nowMs);
    const key = failing ?? (typeof code === 'string' ? code : text);
    const known = faults.get(key);
    const isStanding = failing !== undefined;
    if (known !== undefined) {
      known.lastMs = nowMs;
      known.lines++;
    } else if (isStanding || faults.size < MAX_TRACKED) {
      faults.set(key, { message: describe(fields, text), sinceMs: nowMs, lastMs: nowMs, lines: 1, isStanding });
    }
  }

  for (const level of ['info', 'warn', 'error'] as const) {
    const write: (...args: unknown[]) => void = log[level] as never;
    log[level] = function (this: Logger, ...args: unknown[]): void {
      const [fields, text] = (typeof args[0] === 'string' ? [{}, args[0]] : args) as [Fields, string];
      if (fields.recovered !== undefined) faults.delete(fields.recovered);
      else if (level !== 'info') record(fields, text);
      write.apply(this, args);
    };
  }

  return () => {
    const nowMs = clock.monotonic();
    expire(nowMs);
    const isPersistent = ({ isStanding, sinceMs, lastMs, lines }: Fault): boolean =>
      isStanding ? nowMs - sinceMs >= PERSISTENT_MS : lines >= RECURRENCES && lastMs - sinceMs >= PERSISTENT_MS;
    return [...faults.values()].filter(isPersistent).map(({ message }) => message);
  };
}

/** The message of a line with a code is complete. Its cause is left out, because it may quote a client's request. */
function describe({ code, err }: Fields, text: string): string {
  if (typeof code === 'string') return `${code}: ${text}`;
  if (!(err instanceof Error)) return text;
  const prefix = 'code' in err && String(err.code).startsWith('SLUICE_') ? `${err.code}: ` : '';
  return `${prefix}${text} (${err.message})`;
}
