import { fenceKeys, parseFenceCheck } from '@sluice/contract';
import { expect, test } from 'vitest';
import { unconditional } from '../target.ts';
import { BackupRig } from '../testing/backup-rig.ts';
import { FenceWatch } from './fence-watch.ts';

test('the fence of an earlier history of the data stops the order book', async () => {
  const rig = new BackupRig();
  const watch = new FenceWatch(rig.archive(), rig.clock);
  const lineage = ['ns/spot/earlier', '../outside'];
  expect(watch.annotations()[fenceKeys.isPresent]).toBeUndefined();
  await watch.check({ lineage, checkRequests: ['first'] });
  expect(watch.annotations()[fenceKeys.isPresent]).toBe('false');
  const earlier = rig.archive().other('ns/spot/earlier');
  await earlier.fence.acquire('standby');
  await watch.check({ lineage, checkRequests: ['second'] });
  const annotations = watch.annotations();
  expect(annotations).toMatchObject({ [fenceKeys.isPresent]: 'true', [fenceKeys.location]: earlier.description });
  expect(parseFenceCheck(annotations[fenceKeys.check] ?? '')).toMatchObject({
    folders: ['ns/spot/earlier', 'ns/spot/uid-1'],
    requests: ['second'],
  });
});

test('an earlier timeline is closed, so that no standby can be promoted from it any more', async () => {
  const rig = new BackupRig();
  const first = rig.archive().other('ns/spot/book');
  const watch = new FenceWatch(first.other('ns/spot/book-2'), rig.clock);
  await watch.check({ lineage: [first.path] });
  expect(watch.annotations()[fenceKeys.isPresent]).toBe('false');
  expect(await first.fence.acquire('standby-request')).toBe(false);
});

test('a restore closes its history on a store that rejects conditional writes', async () => {
  const rig = new BackupRig();
  rig.target.create = () => Promise.reject(unconditional(rig.target));
  const watch = new FenceWatch(rig.archive(), rig.clock);
  await watch.check({ close: rig.archive().history });
  expect(parseFenceCheck(watch.annotations()[fenceKeys.check] ?? '')?.writer?.isSuperseded).toBe(true);
});

test('the target records a stop only until a member resumes', async () => {
  const rig = new BackupRig();
  const { fence } = rig.archive();
  await fence.enroll('standby', rig.clock.now());
  const watch = new FenceWatch(rig.archive(), rig.clock);
  const hasStopped = async (sequence: number) => (await fence.inspect()).stoppedAt === sequence;
  await watch.check({ stop: { id: 'first', sequence: 7 } });
  expect([await hasStopped(7), await hasStopped(8)]).toEqual([true, false]);
  await watch.check({ checkRequests: ['resuming'] });
  // A backup pod that has not seen the resumption cannot record the pause again.
  await new FenceWatch(rig.archive(), rig.clock).check({ stop: { id: 'first', sequence: 7 } });
  expect(await hasStopped(7)).toBe(false);
  await watch.check({ stop: { id: 'second', sequence: 7 } });
  expect(await hasStopped(7)).toBe(true);
});

test.each(['<html>Console</html>', ''])('an endpoint that returns %j for every path fences nothing', async (page) => {
  const rig = new BackupRig();
  rig.target.read = async () => Buffer.from(page);
  const watch = new FenceWatch(rig.archive(), rig.clock);
  await expect(watch.check({ checkRequests: ['first'] })).rejects.toMatchObject({ code: 'SLUICE_BACKUP_UNAVAILABLE' });
  expect(watch.annotations()).toEqual({
    'sluice.dev/fence-check-failed': 'first',
    'sluice.dev/ownership-conflict': null,
  });
});

test('two running books that share a name adopt the record, and a promotion stops only one of them', async () => {
  const rig = new BackupRig();
  const archives = ['staging', 'production'].map((uid) => rig.archive().sibling(uid));
  const books = archives.map((archive) => ({ lineage: [archive.path], watch: new FenceWatch(archive, rig.clock) }));
  const checkAll = async (request: string) => {
    await Promise.all(
      books.map(({ watch, lineage }) => watch.check({ lineage, checkRequests: [request], ignoredHistory: 'always' })),
    );
    return books.map(({ watch }) => watch.annotations()[fenceKeys.isPresent]);
  };
  expect(await checkAll('first')).toEqual(['false', 'false']);
  const { histories } = await rig.archive().ownership.read();
  expect(histories.map(({ epoch }) => epoch).toSorted()).toEqual([1, 2]);
  await archives[1]?.fence.acquire('standby-request');
  expect(await checkAll('second')).toEqual(['false', 'true']);
});

test('a lost history is reported although the target accepts no writes', async () => {
  const rig = new BackupRig();
  rig.target.refuse((operation) => operation === 'write');
  const watch = new FenceWatch(rig.archive(), rig.clock);
  await expect(watch.check({ hasOwnData: true, knowsStandby: true })).rejects.toThrow('A standby has followed');
  expect(watch.isHistoryLost).toBe(true);
});

test('the objects of release 1.0 are imported once', async () => {
  const rig = new BackupRig();
  const { fence, path } = rig.archive();
  const successor = { folder: 'ns/spot/west', sequence: 7 };
  const objects = { fenced: 'west-request', successor: JSON.stringify(successor) };
  const notes = ['stopped-5-a', 'resumed-5-a', 'stopped-7-b', 'promoted-north-request', 'promoted-west-request'];
  for (const [name, text] of Object.entries(objects)) await rig.target.write(`${path}/${name}`, Buffer.from(text));
  for (const name of notes) await rig.target.write(`${path}/writer/${name}`, new Uint8Array(0));
  const state = await fence.inspect();
  const imported = { successor, stoppedAt: 7, entry: { promotions: ['north-request', 'west-request'] } };
  expect(state).toMatchObject({ ...imported, holder: 'west-request' });
  await fence.inspect(state.id);
  expect(await fence.inspect()).toMatchObject({ ...imported, holder: undefined });
});
