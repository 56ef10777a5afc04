import { readFileSync } from 'node:fs';
import { OrderBook } from '@sluice/api';
import { PersistentVolumeClaim } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { inMemoryOperator } from '../../testing/in-memory-operator.ts';
import { claimOf } from '../testing/plans.ts';

const sample = readFileSync(new URL('../../../../config/samples/orderbook-backup.yaml', import.meta.url), 'utf8');
const [book, ...others] = parseAllDocuments(sample).map((document) => document.toJS() as OrderBook);
const key = { namespace: 'shop', name: 'options' };

test('deleting the manifest of the backup sample keeps its backups', async () => {
  expect(others).toEqual([]);
  const { model, create, remove } = await inMemoryOperator();
  const claim = () => model.peek(PersistentVolumeClaim, { ...key, name: 'options-backups' });
  await create(OrderBook, key, { ...book?.spec, deletionPolicy: 'Delete' });
  const created = claim();
  expect(created?.spec?.resources?.requests).toEqual({ storage: '5Gi' });
  await remove(OrderBook, key, 'Foreground');
  expect(model.peek(OrderBook, key)).toBeUndefined();
  await create(OrderBook, key, { ...book?.spec });
  expect(claim()).toEqual(created);
});

test.each(['data-options-0', 'data-spot-0'])(
  "the member's claim %s is refused as a backup target",
  async (claimName) => {
    const { client, create, condition } = await inMemoryOperator();
    await client.create(PersistentVolumeClaim, claimOf(0, { namespace: key.namespace }));
    await create(OrderBook, key, {
      ...book?.spec,
      backup: { ...book?.spec.backup, target: { volume: { claimName } } },
    });
    expect(condition(OrderBook, key, 'Accepted')).toMatchObject({ status: 'False', reason: 'VolumeInUse' });
  },
);
