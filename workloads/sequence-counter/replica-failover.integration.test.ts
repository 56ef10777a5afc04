import { expect, inject, onTestFinished, test } from 'vitest';
import { startReplicatedStore } from './testing/faults/store.ts';
import { createReplicaSet, type Replica } from './testing/replicas.ts';

/** Requests more numbers than the 100 that a replica reserves when it starts, so that it must reserve again. */
async function takeThousand({ url }: Replica): Promise<{ ranges?: unknown; code?: string }> {
  const headers = { 'content-type': 'application/json', prefer: 'return=minimal' };
  const response = await fetch(`${url}/v1/next`, { method: 'POST', headers, body: JSON.stringify({ count: 1_000 }) });
  return (await response.json()) as { ranges?: unknown; code?: string };
}

async function highWaterOf({ url }: Replica): Promise<string | undefined> {
  return ((await (await fetch(`${url}/v1/peek`)).json()) as { highWater?: string }).highWater;
}

test('two Unique replicas: A reserves, PostgreSQL fails over to a standby that lacks that write, B reserves before its next periodic read, and the counter stops without repeating a number', async () => {
  const store = await startReplicatedStore('Postgres');
  onTestFinished(() => store.stop());
  const replicas = await createReplicaSet(inject('kubeconfig'));
  onTestFinished(() => replicas.reset().then(() => replicas.close()));
  await replicas.createLedger();
  const options = { ordering: 'Unique', store: store.settings } as const;
  const a = await replicas.start(0, options);
  await expect.poll(() => highWaterOf(a)).toBe('100');
  await replicas.send(store.settings.place);
  await store.replication.replicate();
  // B writes last before replication stalls, so the version that it has cached is the one that the standby keeps.
  const b = await replicas.start(1, options);
  await expect.poll(() => highWaterOf(b)).toBe('200');
  await store.replication.replicate();
  store.replication.stall();

  expect(await takeThousand(a)).toMatchObject({
    ranges: [
      { first: '1', count: 100 },
      { first: '201', count: 900 },
    ],
  });
  const { after } = await store.failOver();
  expect(after.record.marks.get('default')).toEqual({ high: 201n });

  const { ranges, code } = await takeThousand(b);
  expect({ ranges, code }).toEqual({ ranges: undefined, code: 'SLUICE_LEDGER_REGRESSED' });
});
