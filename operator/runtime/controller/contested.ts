import { KubeApiError } from '../kube/client.ts';
import type { KubeObject } from '../kube/object.ts';
import { type AdmittedObjects, createAdmittedObjects } from './admitted.ts';

/**
 * Number of identical rewrites of one object within `WINDOW_MS` after which another writer is assumed to be reverting
 * them.
 */
const REPAIRS_BEFORE_PAUSE = 5;
const WINDOW_MS = 60_000;
/** Initial pause of forced applies to a contested object. It doubles on each recurrence, up to `MAX_PAUSE_MS`. */
const FIRST_PAUSE_MS = 30_000;
const MAX_PAUSE_MS = 480_000;
/** An object's history is discarded when it has needed no rewrite for this long. */
const FORGET_MS = 1_800_000;
/** Maximum number of tracked objects. The least recently written object is evicted first. */
const MAX_TRACKED_OBJECTS = 1_000;

/**
 * Tracks repeated writes of an unchanged desired state, so that two conflicting writers do not overwrite each other
 * forever.
 */
export interface RepairLog {
  /**
   * Returns how many milliseconds to wait before force-applying to the object with this UID, or 0 if it is allowed now.
   * `digest` identifies the desired state.
   */
  pauseMs(uid: string, digest: string, nowMs: number): number;
  /** Records a successful apply of this desired state to the object. */
  wrote(uid: string, digest: string, nowMs: number): void;
  /** Keeps an object that admission mutates from being applied in every reconcile. */
  readonly admitted: AdmittedObjects;
}

interface Repairs {
  readonly digest: string;
  /** Times at which the same desired state was rewritten, oldest first. */
  readonly atMs: readonly number[];
  readonly lastMs: number;
  readonly pauses: number;
  readonly untilMs: number;
}

/**
 * Creates the log of repeated rewrites that detects a conflicting writer. Each leadership term starts with an empty
 * log.
 */
export function createRepairLog(): RepairLog {
  const log = new Map<string, Repairs>();

  function known(uid: string, digest: string, nowMs: number): Repairs | undefined {
    const found = log.get(uid);
    return found?.digest === digest && nowMs - Math.max(found.lastMs, found.untilMs) <= FORGET_MS ? found : undefined;
  }

  return {
    admitted: createAdmittedObjects(),
    pauseMs(uid, digest, nowMs) {
      const found = known(uid, digest, nowMs);
      if (found === undefined || nowMs < found.untilMs) return Math.max(0, (found?.untilMs ?? 0) - nowMs);
      const recent = found.atMs.filter((at) => nowMs - at < WINDOW_MS);
      // After forced applies have been paused once, one rewrite is enough to show whether the other writer is still
      // reverting the change.
      if (recent.length < (found.pauses === 0 ? REPAIRS_BEFORE_PAUSE : 1)) return 0;
      const pauseMs = Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** found.pauses);
      log.set(uid, { ...found, atMs: [], pauses: found.pauses + 1, untilMs: nowMs + pauseMs });
      return pauseMs;
    },
    wrote(uid, digest, nowMs) {
      const found = known(uid, digest, nowMs);
      const atMs = found?.atMs.filter((at) => nowMs - at < WINDOW_MS) ?? [];
      // Delete and reinsert to move the entry to the end of the Map's insertion order.
      log.delete(uid);
      log.set(uid, {
        digest,
        atMs: found === undefined ? [] : [...atMs, nowMs],
        lastMs: nowMs,
        pauses: found?.pauses ?? 0,
        untilMs: found?.untilMs ?? 0,
      });
      const [oldest] = log.keys();
      if (log.size > MAX_TRACKED_OBJECTS && oldest !== undefined) log.delete(oldest);
    },
  };
}

/**
 * Reports that another field manager keeps reverting fields that the controller owns. The rest of the plan was applied.
 */
export class FieldContestedError extends Error {
  override readonly name = 'FieldContestedError';
}

/**
 * Converts the field conflicts of a non-forced apply to a `FieldContestedError`. Returns undefined for any other error.
 */
export function contested({ kind, metadata }: KubeObject, error: unknown): FieldContestedError | undefined {
  if (!(error instanceof KubeApiError) || error.conflicts.length === 0) return undefined;
  const managers = [...new Set(error.conflicts.map(({ manager }) => manager))].sort().slice(0, 3).join(', ');
  const fields = [...new Set(error.conflicts.map(({ field }) => field))].sort().slice(0, 3).join(', ');
  return new FieldContestedError(
    `${kind} ${metadata.name}: field manager ${managers} keeps reverting ${fields}. The operator has temporarily stopped updating this object. Configure the other manager not to change these fields.`,
  );
}
