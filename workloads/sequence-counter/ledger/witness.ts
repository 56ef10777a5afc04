import { HIGH_PREFIX, memberName, paddedValue, wordKeys } from '@sluice/contract';
import { controllerOf, KubeApiError, type KubeClient, Lease, retryOnConflict } from '@sluice/runtime/kube';
import type { Logger } from '@sluice/runtime/telemetry';
import type { LedgerRecord } from '../core/record.ts';
import { larger, parseValue } from '../core/value.ts';

/**
 * A second memory of the high-water marks, outside of the ledger: each replica writes those it has won into its own Lease. The status of
 * the resource lags by seconds; a ledger that was set back within them is found out by this.
 */
export interface Witness {
  /** The largest high-water marks in the Leases of all replicas. `owner`: uid of the resource; Leases of another one do not count. */
  read(owner: string | undefined, signal: AbortSignal): Promise<ReadonlyMap<string, bigint>>;
  /** Writes the high-water marks if one has risen. Never rejects: the block was won all the same, and the next write makes up for it. */
  write(record: LedgerRecord, signal: AbortSignal): Promise<void>;
  /** Tells the operator what is in the way, and what is not. Never rejects: the next call makes up for it. */
  tell(trouble: Words, signal: AbortSignal): Promise<void>;
}

/** Sentences: why the ledger is not believed, and why the store outside cannot be used; or the place of that store when it can. */
export type Words = { readonly [kind in keyof typeof wordKeys]: string | undefined };

export interface WitnessOptions {
  readonly client: KubeClient;
  readonly log: Logger;
  readonly namespace: string;
  /** Replicas and their Leases are called `<name>-<number>`. */
  readonly name: string;
  readonly pod: string;
  readonly timeoutMs: number;
}

/** More than a resource may have: numbers are tried from 0 on until there is no Lease, or none that may be read. */
const MOST_REPLICAS = 64;
/** Clients may wait meanwhile: the usual three replicas, and that there is no fourth, take one round trip. */
const AT_ONCE = 4;
const LONGEST_SENTENCE = 500;

export function createWitness({ client, log, namespace, name, pod, timeoutMs }: WitnessOptions): Witness {
  const written = new Map<string, bigint>();
  /** An earlier process of this pod may have told something that is over. */
  let told: string | undefined;

  async function memberLease(ordinal: number, signal: AbortSignal): Promise<Lease | undefined> {
    try {
      return await client.get(Lease, { namespace, name: memberName(name, ordinal) }, { signal, timeoutMs });
    } catch (error) {
      // The Role names the Leases of the replicas that there are.
      if (error instanceof KubeApiError && error.status === 403) return undefined;
      throw error;
    }
  }

  async function memberLeases(signal: AbortSignal): Promise<Lease[]> {
    const leases: Lease[] = [];
    for (let from = 0; from === leases.length && from < MOST_REPLICAS; from += AT_ONCE) {
      const some = await Promise.all(Array.from({ length: AT_ONCE }, (_, index) => memberLease(from + index, signal)));
      leases.push(...some.filter((lease) => lease !== undefined));
    }
    return leases;
  }

  async function writeOnce(marks: ReadonlyMap<string, bigint>, signal: AbortSignal): Promise<void> {
    const lease = await client.get(Lease, { namespace, name: pod }, { signal, timeoutMs });
    if (lease === undefined) throw new Error(`there is no Lease ${pod}`);
    const before = marksOf(lease);
    const annotations = { ...lease.metadata.annotations };
    for (const [counter, high] of marks) {
      annotations[HIGH_PREFIX + counter] = paddedValue(larger(high, before.get(counter) ?? 0n));
    }
    await client.replace(Lease, { ...lease, metadata: { ...lease.metadata, annotations } }, { signal, timeoutMs });
  }

  async function tellOnce(trouble: Words, signal: AbortSignal): Promise<void> {
    const lease = await client.get(Lease, { namespace, name: pod }, { signal, timeoutMs });
    if (lease === undefined) return;
    const before = lease.metadata.annotations ?? {};
    const annotations = { ...before };
    for (const [kind, key] of Object.entries(wordKeys)) {
      const sentence = trouble[kind as keyof Words];
      if (sentence === undefined) delete annotations[key];
      else annotations[key] = sentence.slice(0, LONGEST_SENTENCE).toWellFormed();
    }
    if (Object.values(wordKeys).every((key) => annotations[key] === before[key])) return;
    await client.replace(Lease, { ...lease, metadata: { ...lease.metadata, annotations } }, { signal, timeoutMs });
  }

  return {
    tell: async (trouble, signal) => {
      const text = JSON.stringify(trouble);
      if (text === told) return;
      try {
        // If no answer comes, nobody knows what was told.
        told = undefined;
        await tellOnce(trouble, signal);
        told = text;
      } catch (error) {
        log.debug({ err: error }, 'the operator could not be told what is in the way');
      }
    },
    read: async (owner, signal) => {
      const largest = new Map<string, bigint>();
      for (const lease of await memberLeases(signal)) {
        const of = controllerOf(lease)?.uid;
        if (owner !== undefined && of !== undefined && of !== owner) continue;
        for (const [counter, high] of marksOf(lease)) largest.set(counter, larger(high, largest.get(counter) ?? 0n));
      }
      return largest;
    },
    write: async ({ marks }, signal) => {
      const risen = [...marks].filter(([counter, { high }]) => high > (written.get(counter) ?? 0n));
      if (risen.length === 0) return;
      const highs = new Map(risen.map(([counter, { high }]) => [counter, high]));
      try {
        // The key of this replica is written into the same Lease.
        await retryOnConflict(() => writeOnce(highs, signal));
        for (const [counter, high] of highs) written.set(counter, high);
      } catch (error) {
        log.warn({ err: error }, 'the marks could not be written into the Lease of this replica');
      }
    },
  };
}

/** What cannot be read is no knowledge: the ledger itself must be readable, a witness need not. */
function marksOf({ metadata: { annotations = {} } }: Lease): Map<string, bigint> {
  const marks = new Map<string, bigint>();
  for (const [key, text] of Object.entries(annotations)) {
    if (key.startsWith(HIGH_PREFIX) && /^\d{20}$/.test(text))
      marks.set(key.slice(HIGH_PREFIX.length), parseValue(text));
  }
  return marks;
}
