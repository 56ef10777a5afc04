import { expect, test } from 'vitest';
import { MemoryTarget } from '../testing/memory-target.ts';
import { claim, enroll } from './record.ts';
import { RecordStore } from './record-store.ts';

function open() {
  const target = new MemoryTarget();
  const store = new RecordStore(target, 'ns/spot/');
  const add = (uid: string) => store.update((record) => claim(record, `ns/spot/${uid}`, undefined));
  const epochs = async () => (await store.read()).histories.map(({ folder, epoch }) => `${folder.slice(8)}:${epoch}`);
  return { target, store, add, epochs };
}

test('concurrent changes all take effect, each with its own epoch', async () => {
  const { add, epochs } = open();
  await Promise.all(['a', 'b', 'c'].map(add));
  expect(await epochs()).toEqual(['a:1', 'b:2', 'c:3']);
});

test('a write that was delayed until its generation had been pruned is applied again', async () => {
  const { target, add, epochs } = open();
  const delayed = Promise.withResolvers<void>();
  const started = Promise.withResolvers<void>();
  target.before = (operation) => {
    if (operation !== 'write') return undefined;
    target.heal();
    started.resolve();
    return delayed.promise;
  };
  const slow = add('slow');
  await started.promise;
  for (const uid of ['a', 'b', 'c', 'd']) await add(uid);
  expect(target.names()).not.toContain('ns/spot/ownership-0000000001');
  delayed.resolve();
  await slow;
  expect(await epochs()).toEqual(['a:1', 'b:2', 'c:3', 'd:4', 'slow:5']);
});

test('renewals keep three generations, and work where nothing can be deleted', async () => {
  const { target, store, add, epochs } = open();
  await add('a');
  for (let renewal = 0; renewal < 120; renewal++) await store.renew();
  expect(target.names()).toEqual([119, 120, 121].map((number) => `ns/spot/ownership-0000000${number}`));
  target.refuse((operation) => operation === 'remove');
  await add('b');
  expect(await epochs()).toEqual(['a:1', 'b:2']);
});

test('a store without conditional writes holds a record only until a standby enrolls', async () => {
  const { target, store, add, epochs } = open();
  target.create = () => Promise.reject(new Error('NotImplemented'));
  await add('a');
  await store.renew();
  expect(await epochs()).toEqual(['a:1']);
  await expect(store.update((record) => enroll(record, 'ns/spot/a', 'standby'))).rejects.toThrow('NotImplemented');
});

test.for([
  ['<html>Console</html>', 'SLUICE_BACKUP_DAMAGED'],
  [
    '{"formatVersion":1,"histories":[{"folder":"../other","epoch":1,"floor":0,"standbys":[]}]}',
    'SLUICE_BACKUP_DAMAGED',
  ],
  ['{"formatVersion":2}', 'SLUICE_LATER_VERSION'],
])('%s is neither read as a record nor replaced', async ([content = '', code]) => {
  const { target, add } = open();
  await target.write('ns/spot/ownership-0000000007', Buffer.from(content));
  await expect(add('a')).rejects.toMatchObject({ code, message: expect.stringContaining('ownership-0000000007') });
  expect(target.names()).toHaveLength(1);
});
