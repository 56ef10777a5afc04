import { SequenceCounter } from '@sluice/api';
import { HOME } from '@sluice/contract';
import { keyOf } from '@sluice/runtime';
import { UsageError } from '../plugin/errors.ts';
import { currentCondition, readiness, rejectStalled, waitingOn } from '../plugin/readiness.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { type Progress, waitFor } from '../plugin/wait.ts';

/** The `spec.store.type` for each value of `--to`. */
export const storeTypes = { lease: 'Lease', postgres: 'Postgres', redis: 'Redis', etcd: 'Etcd' } as const;

/** A restarted replica withdraws the store error of its predecessor only after its own first check of the store. */
const STALE_ERROR_MS = 15_000;

export interface Destination {
  readonly to: keyof typeof storeTypes;
  readonly secret?: string;
  readonly table?: string;
  readonly checkOnly?: boolean;
}

/** Returns the merge patch for `spec.store`. Throws if the replicas cannot migrate the ledger now. */
export function planMove(counter: SequenceCounter, { to, secret, table, checkOnly: rehearse }: Destination): object {
  const { metadata, spec, status } = counter;
  if (to === 'lease' && (secret !== undefined || rehearse)) {
    throw new UsageError('--secret and --check-only apply only to external stores');
  }
  if (to !== 'lease' && secret === undefined) throw new UsageError(`--to ${to} requires --secret`);
  if (to !== 'postgres' && table !== undefined) throw new UsageError('--table applies only to --to postgres');
  const refusal = (reason: string): Error => new Error(`cannot move the ledger of ${metadata.name}: ${reason}`);
  if (spec.ordering === 'Gapless') throw refusal('the records of a Gapless counter cannot be migrated');
  if (spec.replicas === 0) throw refusal('it has no replicas to perform the migration. Scale it up first');
  rejectStalled(counter);
  if (rehearse && (status?.store ?? HOME) !== HOME) {
    throw refusal(`--check-only works only from the Lease, and the ledger is in ${status?.store}`);
  }
  const external = to !== 'lease' && { [to]: { secretName: secret, table } };
  return { type: storeTypes[to], rehearse: rehearse ?? null, postgres: null, redis: null, etcd: null, ...external };
}

/**
 * Is done, with a message, when the migration or its rehearsal has succeeded. Throws if the store is unusable.
 * `readyForMs` is how long all replicas have run the new spec.
 */
export function moveProgress(counter: SequenceCounter, readyForMs: number): Progress<string> {
  const ready = readiness(counter);
  if ('waiting' in ready) return ready;
  const placed = currentCondition(counter, 'LedgerPlaced');
  if (placed === undefined || placed.status === 'True') {
    return { done: `The ledger is stored in ${counter.status?.store}. Update spec.store in your manifest.` };
  }
  if (placed.reason === 'Rehearsed') return { done: 'All replicas can use the store. To migrate, omit --check-only.' };
  if (placed.reason !== 'StoreUnusable' || readyForMs < STALE_ERROR_MS) return waitingOn(placed);
  throw new Error(`${placed.message}\nThe replicas keep trying. Fix the store or its Secret, or move the ledger back.`);
}

export async function move(
  session: Session,
  reference: string,
  flags: Destination & { readonly timeout: number },
): Promise<void> {
  const counter = await getNamed(session, SequenceCounter, reference);
  await session.client.mergePatch(SequenceCounter, keyOf(counter), { spec: { store: planMove(counter, flags) } });
  const what = flags.checkOnly ? 'the rehearsal' : 'the migration';
  let readySinceMs: number | undefined;
  const result = await waitFor(session, what, flags.timeout, async () => {
    const current = await getNamed(session, SequenceCounter, reference);
    const nowMs = session.clock.monotonic();
    readySinceMs = currentCondition(current, 'Ready')?.status === 'True' ? (readySinceMs ?? nowMs) : undefined;
    return moveProgress(current, nowMs - (readySinceMs ?? nowMs));
  });
  session.print(result);
}
