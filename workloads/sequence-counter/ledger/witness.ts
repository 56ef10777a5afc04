import { HIGH_PREFIX, ledgerKeys, marksInLeases, memberName, paddedValue, wordKeys } from '@sluice/contract';
import { controllerOf, KubeApiError, type KubeClient, Lease, retryOnConflict } from '@sluice/runtime/kube';
import type { Logger } from '@sluice/runtime/telemetry';
import { EPOCH_MARK } from '../core/claim.ts';
import { highestMarks, type Marks } from '../core/value.ts';

/**
 * A second record of the high-water marks, outside the ledger: each replica writes the marks that it has reserved to
 * its own Lease. This detects a ledger rollback during the seconds by which the resource's status lags.
 */
export interface Witness {
  /**
   * Reads the largest high-water marks in the Leases of all replicas. `owner` is the resource's UID, and Leases of
   * other owners are ignored.
   */
  read(owner: string | undefined, signal: AbortSignal): Promise<Marks>;
  /**
   * Writes the high-water marks of a reservation, and then resolves to the largest marks that other processes have
   * written. If it rejects, the next `write` catches up.
   */
  claim(marks: Marks, signal: AbortSignal): Promise<Marks>;
  /** Writes those of `marks` that have increased, and any that an earlier call failed to write. Never rejects. */
  write(marks: Marks, signal: AbortSignal): Promise<void>;
  /** Whether some marks of an earlier call are not written yet. */
  readonly isBehind?: boolean;
  /**
   * Reports current problems to the operator and clears resolved ones. Never rejects, because the next call retries.
   */
  report(status: ReplicaReport, signal: AbortSignal): Promise<void>;
}

/**
 * A replica's report to the operator: why the ledger is not trusted (`ledger`), why the external store is unusable
 * (`store`), that store's name if it is usable (`usable`), and any other reason why it is not ready (`notReady`).
 */
export type ReplicaReport = { readonly [kind in keyof typeof wordKeys]?: string | undefined };

export interface WitnessOptions {
  readonly client: KubeClient;
  readonly log: Logger;
  readonly namespace: string;
  /** Replicas and their Leases are called `<name>-<number>`. */
  readonly name: string;
  readonly pod: string;
  readonly timeoutMs: number;
}

/**
 * The limit on replica Leases to read, which exceeds the maximum replica count. Leases are read from ordinal 0 until
 * one is missing or forbidden.
 */
const MAX_REPLICAS = 64;
/**
 * How many replica Leases are read in parallel, to reduce the delay for waiting clients. One round trip finds the usual
 * three replicas and rules out a fourth.
 */
const PARALLEL_READS = 4;
const MAX_MESSAGE_LENGTH = 500;

export function createWitness({ client, log, namespace, name, pod, timeoutMs }: WitnessOptions): Witness {
  let wanted: Marks = new Map();
  let written: Marks = new Map();
  /** The marks that other processes have written to this replica's Lease, such as an earlier one of the same pod. */
  let inherited: Marks = new Map();
  let owner: string | undefined;
  /** Marks are written one call at a time, so that this process does not mistake its own for inherited ones. */
  let lastWrite: Promise<unknown> = Promise.resolve();
  /**
   * The last report written. It starts as undefined, because an earlier process of this pod may have left a stale
   * report.
   */
  let lastReport: string | undefined;

  async function memberLease(ordinal: number, signal: AbortSignal): Promise<Lease | undefined> {
    try {
      return await client.get(Lease, { namespace, name: memberName(name, ordinal) }, { signal, timeoutMs });
    } catch (error) {
      // Treat 403 as a missing Lease, because the Role grants access only to the Leases of existing replicas.
      if (error instanceof KubeApiError && error.status === 403) return undefined;
      throw error;
    }
  }

  async function memberLeases(signal: AbortSignal): Promise<Lease[]> {
    const leases: Lease[] = [];
    for (let from = 0; from === leases.length && from < MAX_REPLICAS; from += PARALLEL_READS) {
      const some = await Promise.all(
        Array.from({ length: PARALLEL_READS }, (_, index) => memberLease(from + index, signal)),
      );
      leases.push(...some.filter((lease) => lease !== undefined));
    }
    return leases;
  }

  async function writeOnce(signal: AbortSignal): Promise<void> {
    const marks = marksAbove(wanted, written);
    if (marks.size === 0) return;
    const lease = await client.get(Lease, { namespace, name: pod }, { signal, timeoutMs });
    if (lease === undefined) throw new Error(`Lease ${pod} does not exist.`);
    const before = marksIn(lease);
    owner = controllerOf(lease)?.uid;
    inherited = highestMarks(inherited, marksAbove(before, written));
    const annotations = { ...lease.metadata.annotations };
    for (const [counter, high] of highestMarks(before, marks)) annotations[annotationOf(counter)] = paddedValue(high);
    await client.replace(Lease, { ...lease, metadata: { ...lease.metadata, annotations } }, { signal, timeoutMs });
    written = highestMarks(written, marks);
  }

  function writeMarks(marks: Marks, signal: AbortSignal): Promise<void> {
    wanted = highestMarks(wanted, marks);
    // Conflicts can occur because this replica's key pin and reports are written to the same Lease.
    const write = lastWrite.then(() => retryOnConflict(() => writeOnce(signal)));
    lastWrite = write.catch(() => undefined);
    return write;
  }

  async function reportOnce(status: ReplicaReport, signal: AbortSignal): Promise<void> {
    const lease = await client.get(Lease, { namespace, name: pod }, { signal, timeoutMs });
    if (lease === undefined) return;
    const before = lease.metadata.annotations ?? {};
    const annotations = { ...before };
    for (const [kind, key] of Object.entries(wordKeys)) {
      const message = status[kind as keyof ReplicaReport];
      if (message === undefined) delete annotations[key];
      else annotations[key] = message.slice(0, MAX_MESSAGE_LENGTH).toWellFormed();
    }
    if (Object.values(wordKeys).every((key) => annotations[key] === before[key])) return;
    await client.replace(Lease, { ...lease, metadata: { ...lease.metadata, annotations } }, { signal, timeoutMs });
  }

  return {
    get isBehind() {
      return marksAbove(wanted, written).size > 0;
    },
    report: async (status, signal) => {
      const text = JSON.stringify(status);
      if (text === lastReport) return;
      try {
        // Forget the last report before writing, because the content of the Lease is unknown if the write fails.
        lastReport = undefined;
        await reportOnce(status, signal);
        lastReport = text;
      } catch (error) {
        log.debug(
          { err: error },
          'Cannot report the ledger status to the operator in the Lease of this replica. Retrying.',
        );
      }
    },
    read: async (ownerUid, signal) => highestMarksIn(await memberLeases(signal), ownerUid),
    claim: async (marks, signal) => {
      await writeMarks(marks, signal);
      const others = (await memberLeases(signal)).filter(({ metadata }) => metadata.name !== pod);
      return highestMarks(inherited, highestMarksIn(others, owner));
    },
    write: (marks, signal) =>
      writeMarks(marks, signal).catch((error: unknown) => {
        log.warn({ err: error }, 'Cannot record the high-water marks in the Lease of this replica. Retrying.');
      }),
  };
}

function marksAbove(marks: Marks, bounds: Marks): Marks {
  return new Map([...marks].filter(([counter, high]) => high > (bounds.get(counter) ?? 0n)));
}

/** Returns the largest marks in the Leases, ignoring those that another resource than `owner` controls. */
function highestMarksIn(leases: readonly Lease[], owner: string | undefined): Marks {
  const isOwned = (lease: Lease): boolean => owner === undefined || (controllerOf(lease)?.uid ?? owner) === owner;
  return highestMarks(...leases.filter(isOwned).map(marksIn));
}

/** The epoch has its own annotation, because the operator copies high-water marks from these Leases to the ledger. */
function annotationOf(mark: string): string {
  return mark === EPOCH_MARK ? ledgerKeys.epoch : HIGH_PREFIX + mark;
}

/** Parses the high-water marks and the epoch in a Lease. Unlike in the ledger itself, malformed values are ignored. */
function marksIn(lease: Lease): Marks {
  const marks = new Map(marksInLeases([lease]));
  const epoch = lease.metadata.annotations?.[ledgerKeys.epoch] ?? '';
  return /^\d{20}$/.test(epoch) ? marks.set(EPOCH_MARK, BigInt(epoch)) : marks;
}
