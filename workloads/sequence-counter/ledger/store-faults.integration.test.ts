import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { emptyRecord, type LedgerRecord } from '../core/record.ts';
import type { LedgerSnapshot } from '../core/regression-check.ts';
import { SimulatedStore } from '../testing/simulated-store.ts';
import {
  type FaultyStore,
  startFaultyEtcd,
  startFaultyModel,
  startFaultyPostgres,
  startFaultyRedis,
} from '../testing/store-faults.ts';
import { LedgerConflict } from './ledger.ts';

// Checks that the simulations' model of a store responds to faults as the real servers do.

const never = new AbortController().signal;

function recordAt(start: bigint): LedgerRecord {
  return { ...emptyRecord([{ name: 'default', start, step: 1n }], 3_000), nonce: crypto.randomUUID() };
}

function startModelOfEtcd(): Promise<FaultyStore> {
  const model = new SimulatedStore();
  model.repeatsIds = true;
  return startFaultyModel(model);
}

describe.each([
  { name: 'the model', start: () => startFaultyModel(), repeatsIds: false },
  { name: 'PostgreSQL', start: startFaultyPostgres, repeatsIds: false },
  { name: 'Redis', start: startFaultyRedis, repeatsIds: false },
  // The ID of a ledger in etcd consists of the cluster ID and a revision. A cluster that is reinitialized with the same
  // flags has the same ID, and counts its revisions from 1 again.
  { name: 'the model of etcd', start: startModelOfEtcd, repeatsIds: true },
  { name: 'etcd', start: startFaultyEtcd, repeatsIds: true },
])('$name', ({ start, repeatsIds }) => {
  let store: FaultyStore;
  /** The ledger before the writes that a fault loses. */
  let old: LedgerSnapshot;

  const read = async () => (await store.client.read(never)) ?? expect.unreachable('The ledger does not exist.');

  async function write(high: bigint, over: LedgerSnapshot): Promise<LedgerSnapshot> {
    const record = recordAt(high);
    return { id: over.id, version: await store.client.write(record, over, never), record };
  }

  /** Polls, because the first call after a restart may use a connection to the previous server. */
  async function expectLedger(expected: LedgerSnapshot | undefined): Promise<void> {
    await expect.poll(() => store.client.read(never)).toEqual(expected);
  }

  async function empty(): Promise<void> {
    await store.empty();
    await expectLedger(undefined);
  }

  beforeAll(async () => {
    store = await start();
  });
  beforeEach(async () => {
    await empty();
    await store.client.make(recordAt(1n), never);
    old = await write(100n, await read());
  });
  afterAll(async () => {
    await store.client.close();
    await store.stop();
  });

  test.each([
    ['a failover to a stale replica', 'stallStandby'],
    ['a restored dump', 'dump'],
  ] as const)('%s returns to the old version, and writes based on lost versions conflict', async (_fault, prepare) => {
    const rollBack = await store[prepare]();
    await expectLedger(old);
    const lost = await write(200n, old);
    await rollBack();

    await expectLedger(old);
    await expect(write(300n, lost)).rejects.toBeInstanceOf(LedgerConflict);
    // A compare-and-swap cannot detect the rollback: a second write over the old version succeeds.
    const rewritten = await write(200n, old);
    expect(rewritten.version).toBe(lost.version);
    await expect(write(300n, lost)).rejects.toBeInstanceOf(LedgerConflict);
    expect(await read()).toEqual(rewritten);
  });

  test('an emptied store has no ledger, and writes based on the old one conflict with a recreated one', async () => {
    await empty();
    await expect(write(200n, old)).rejects.toThrow();
    expect(await store.client.read(never)).toBeUndefined();

    await store.client.make(recordAt(1n), never);
    const recreated = await write(100n, await read());
    expect(recreated.version).toBe(old.version);
    expect(recreated.id === old.id).toBe(repeatsIds);
    await expect(write(200n, old)).rejects.toBeInstanceOf(LedgerConflict);
    expect(await read()).toEqual(recreated);
  });

  // This test must be the last, because the server does not return.
  test('a lost store rejects every call, and never with a conflict', async () => {
    await store.lose();
    for (const call of [
      () => store.client.read(never),
      () => write(200n, old),
      () => store.client.make(recordAt(1n), never),
    ]) {
      await expect(call()).rejects.toSatisfy((error) => error instanceof Error && !(error instanceof LedgerConflict));
    }
  });
});
