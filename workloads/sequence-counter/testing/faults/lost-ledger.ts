import { setTimeout as pause } from 'node:timers/promises';
import { SequenceCounter } from '@sluice/api';
import { type KubeObject, Lease, retryOnConflict } from '@sluice/runtime';
import { emptyRecord, type LedgerRecord } from '../../core/record.ts';
import { larger } from '../../core/value.ts';
import { leaseWith } from '../../ledger/lease-record.ts';
import type { ReplicaEnvironment } from './replica-environment.ts';

/** Start just below 2^53 so that the numbers soon reach the range in which doubles lose precision. */
const START = 2n ** 53n - 100_000n;
/**
 * The amount by which a lost ledger's high-water mark is advanced, which exceeds any block that a replica reserves. The
 * first advance instead jumps close to the 64-bit limit.
 */
const ADVANCE = 10n ** 9n;
const NEAR_MAX_VALUE = 2n ** 63n - 100_000n * ADVANCE;

const recordAt = (start: bigint): LedgerRecord => emptyRecord([{ name: 'default', start, step: 1n }], 1_000);

/** Resets the ledger to the state in which no number has been issued. */
export async function resetLedger(environment: ReplicaEnvironment): Promise<void> {
  await overwrite(environment, recordAt(START));
}

/**
 * Simulates the loss of a counter's ledger: resets it to its initial state for `ms`, and meanwhile replaces the replica
 * that holds its lease with one that has no state. Then advances the ledger's high-water mark, as the operator does on
 * a user's request.
 */
export async function loseLedger(
  environment: ReplicaEnvironment,
  how: 'deleted' | 'rolled back',
  ms: number,
): Promise<void> {
  const { cluster, ledgerKey } = environment.replicas;
  const holder = await environment.holder();
  const { epoch, marks } = (await environment.home()) ?? recordAt(START);
  if (how === 'deleted') {
    const uid = (await cluster.client.get(Lease, ledgerKey))?.metadata.uid ?? '';
    await cluster.client.delete(Lease, ledgerKey, { preconditions: { uid } });
    await pause(ms / 2);
    await environment.replicas.createLedger({});
  }
  await resetLedger(environment);
  const replaced = environment.replace(holder, 'SIGKILL');
  await pause(ms);
  const high = larger((marks.get('default')?.high ?? 0n) + ADVANCE, NEAR_MAX_VALUE);
  const { metadata } = await overwrite(environment, { ...recordAt(high), epoch: epoch + 1_000n });
  await recordLedgerUid(environment, metadata.uid ?? '');
  await replaced;
}

function overwrite({ replicas: { cluster, ledgerKey } }: ReplicaEnvironment, record: LedgerRecord): Promise<Lease> {
  return retryOnConflict(async () => {
    const lease = await cluster.client.get(Lease, ledgerKey);
    if (lease === undefined) throw new Error(`The ledger Lease ${ledgerKey.name} does not exist.`);
    return cluster.client.replace(Lease, leaseWith(record, lease, Date.now()));
  });
}

/**
 * Records `ledgerUID` in the SequenceCounter's status. Replicas trust a recreated Lease only if the status names it.
 */
async function recordLedgerUid(
  { replicas: { cluster, ledgerKey, name }, controlPlane }: ReplicaEnvironment,
  ledgerUID: string,
): Promise<void> {
  const { namespace } = ledgerKey;
  const counter: KubeObject & { spec: object } = {
    apiVersion: 'sluice.dev/v1alpha1',
    kind: SequenceCounter.kind,
    metadata: { name, namespace },
    spec: { auth: { allowAnonymous: true } },
  };
  await cluster.client.apply(SequenceCounter, counter, { fieldManager: 'counter-faults' });
  const patch = JSON.stringify({
    status: { counters: [{ name: 'default', highWater: '0', remaining: '0', ledgerUID }] },
  });
  await controlPlane.kubectl(
    '-n',
    namespace,
    'patch',
    'seqc',
    name,
    '--subresource=status',
    '--type=merge',
    '-p',
    patch,
  );
}
