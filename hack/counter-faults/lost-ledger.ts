import { setTimeout as pause } from 'node:timers/promises';
import { SequenceCounter } from '@sluice/api';
import { type KubeObject, Lease, retryOnConflict } from '@sluice/runtime';
import { emptyRecord, type LedgerRecord } from '../../workloads/sequence-counter/core/record.ts';
import { larger } from '../../workloads/sequence-counter/core/value.ts';
import { leaseWith } from '../../workloads/sequence-counter/ledger/lease-record.ts';
import type { World } from './world.ts';

/** Numbers soon pass 2^53, where doubles lose digits. */
const START = 2n ** 53n - 100_000n;
/** An advance goes further than any block, and the first one to where 64 bits nearly end. */
const ADVANCE = 10n ** 9n;
const NEAR_THE_END = 2n ** 63n - 100_000n * ADVANCE;

const recordAt = (start: bigint): LedgerRecord => emptyRecord([{ name: 'default', start, step: 1n }], 1_000);

/** Has the ledger say that no number was handed out yet. */
export async function resetLedger(world: World): Promise<void> {
  await overwrite(world, recordAt(START));
}

/**
 * The ledger is as at its beginning for `ms`, and a replica that remembers nothing starts meanwhile. Then it is advanced, as the operator does
 * when a person asks for it.
 */
export async function loseLedger(world: World, how: 'deleted' | 'rolled back', ms: number): Promise<void> {
  const { cluster, ledgerKey } = world.replicas;
  const holder = await world.holder();
  const { epoch, marks } = (await world.home()) ?? recordAt(START);
  if (how === 'deleted') {
    const uid = (await cluster.client.get(Lease, ledgerKey))?.metadata.uid ?? '';
    await cluster.client.delete(Lease, ledgerKey, { preconditions: { uid } });
    await pause(ms / 2);
    await world.replicas.makeLedger({});
  }
  await resetLedger(world);
  const replaced = world.replace(holder, 'SIGKILL');
  await pause(ms);
  const high = larger((marks.get('default')?.high ?? 0n) + ADVANCE, NEAR_THE_END);
  const { metadata } = await overwrite(world, { ...recordAt(high), epoch: epoch + 1_000n });
  await vouchFor(world, metadata.uid ?? '');
  await replaced;
}

function overwrite({ replicas: { cluster, ledgerKey } }: World, record: LedgerRecord): Promise<Lease> {
  return retryOnConflict(async () => {
    const lease = await cluster.client.get(Lease, ledgerKey);
    if (lease === undefined) throw new Error('there is no ledger');
    return cluster.client.replace(Lease, leaseWith(record, lease, Date.now()));
  });
}

/** Replicas believe another Lease when the status of their resource names it. */
async function vouchFor(
  { replicas: { cluster, ledgerKey, name }, controlPlane }: World,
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
