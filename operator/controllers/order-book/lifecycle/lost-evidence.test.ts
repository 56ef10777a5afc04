import { transitionKeys } from '@sluice/contract';
import { Lease, Pod, StatefulSet } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { Archive } from '../../../../workloads/order-book/backup/archive.ts';
import { followRemedy } from '../testing/sites/remedies.ts';
import { startSites } from '../testing/sites/scenario.ts';

// Failures that the simulation found, in which a book acted on evidence that was lost or belonged to something else.

describe('a first start', () => {
  test('is checked again if the backup target changes before the first order', async () => {
    const { user, east, act, until, reaches, wait } = await startSites();
    east.rebuild();
    await user.reapply(east, (spec) => ({ ...spec, storage: { size: '1Gi', storageClassName: 'typo' } }));
    await act(east, 'change the backup prefix');
    await until(() => user.world.stores.at('s3://books/other').records.length > 0);
    await wait(20);
    await user.correct(east);
    await reaches(east, 'EarlierHistory');
  });

  test('names the newest history, although a standby of an earlier one has rewritten the lost record', async () => {
    const { user, world, east, west, act, until, reaches, createStandby } = await startSites();
    await createStandby();
    west.startOutage('power', 600_000);
    const followed = east.kubelet.backup?.folder();
    await act(east, 'delete and reapply');
    await until(() => east.book?.status?.backup !== undefined);
    const newest = east.book?.metadata.uid;
    east.rebuild();
    world.target.erase(world.target.records);
    const keys = async () => ({ current: undefined, all: [] });
    await new Archive({ target: world.target, folder: `${followed}/`, keys }).fence.enroll('west', world.clock.now());
    await user.reapply(east);
    await reaches(east, 'EarlierHistory');
    expect(east.condition('Ready')?.message).toContain(`new/${newest}`);
  });

  test('stops beside a history that has lost its record and its snapshots', async () => {
    const { user, world, east, reaches, wait } = await startSites();
    await wait(30);
    east.rebuild();
    world.target.erase([...world.target.records, ...world.target.names('/snapshot-')]);
    await user.reapply(east);
    await reaches(east, 'EarlierHistory');
  });
});

test('a history is not offered while its record is lost and the promoted site is down', async () => {
  const { east, west, act, createStandby, switchOver, reaches } = await startSites();
  await createStandby();
  await switchOver(east);
  west.startOutage('power', 300_000);
  await act(east, 'delete the ownership record');
  await act(east, 'rebuild the cluster', 1);
  await reaches(east, 'EarlierHistory');
  expect(east.condition('Ready')?.message).toContain('a standby may have been promoted from it');
  expect(east.condition('Ready')?.message).not.toMatch(/=(restore|standby)\//);
});

test('a withdrawal that the promoted book lacks is not confirmed when the fence is lost', async () => {
  const { east, west, record, act, createStandby, serves, reaches, wait } = await startSites({ hasBalances: true });
  await createStandby();
  east.startOutage('target', 120_000);
  await act(west, 'promote');
  await serves(west);
  west.startOutage('target', 100_000);
  await act(east, 'delete the ownership record');
  await reaches(east, 'HistoryLost');
  await wait(100);
  expect(record.failure).toBeUndefined();
});

describe('a standby is not confirmed', () => {
  test('by a history that has lost its entry in the record, and its message offers to recreate it', async () => {
    const { user, world, east, west, act, reaches, serves } = await startSites();
    east.startOutage('target', 200_000);
    world.target.erase(world.target.records);
    await user.createStandby(west);
    await reaches(west, 'StandbyUnconfirmed');
    east.endOutages();
    await act(east, 'rebuild the cluster, and choose a history', 1);
    await serves(east);
    await world.until(() => east.book?.status?.backup !== undefined, 30);
    expect(await followRemedy(user, west)).toBe(true);
    await reaches(west, 'Standby');
  });

  test('by the acknowledgement from before a restore in place', async () => {
    const { world, east, west, act, until, reaches, createStandby } = await startSites();
    await createStandby();
    west.startOutage('target', 600_000);
    await act(east, 'restore in place');
    await until(() => world.target.names('-2/snapshot-').length > 0);
    await act(east, 'change the backup prefix');
    await until(() => world.stores.at('s3://books/other').names('/snapshot-').length > 0);
    west.endOutages();
    await act(west, 'promote');
    await reaches(west, 'StandbyUnconfirmed');
  });
});

describe('a primary with a standby is deleted, and applied again without spec.backup', () => {
  async function reapply() {
    const sites = await startSites();
    const { user, east, record, wait, createStandby } = sites;
    await createStandby();
    await user.remove(east);
    await user.reapply(east, ({ backup: _, ...spec }) => spec);
    await wait(100);
    expect(record.isServing(east)).toBe(false);
    return sites;
  }

  test('it waits until spec.backup is set back', async () => {
    const { user, east, serves } = await reapply();
    expect(await followRemedy(user, east)).toBe(true);
    await serves(east);
  });

  test('it can abandon the standby although the backup target is gone', async () => {
    const { user, east, west, act, reaches, serves, wait } = await reapply();
    east.startOutage('target', 900_000);
    await user.remove(west, { withVolumes: true });
    await act(east, 'set spec.backup back');
    await wait(20);
    await act(east, 'remove spec.backup');
    await reaches(east, 'BackupTargetInUse', 'Accepted');
    const [, key = '', value = ''] = /(\S+abandon-standby)=(\S+)/.exec(east.condition('Ready')?.message ?? '') ?? [];
    await user.annotate(east, { [key]: value });
    await serves(east);
    await act(east, 'delete and reapply');
    await wait(10);
    await serves(east);
  });
});

test('a primary with a standby that is applied again with another prefix waits for the correction', async () => {
  const { east, act, reaches, serves, createStandby } = await startSites();
  await createStandby();
  await act(east, 'change the backup prefix');
  await act(east, 'delete and reapply');
  await reaches(east, 'HistoryLost');
  await act(east, 'set spec.backup back');
  await serves(east);
});

describe('a Lease is lost while the removal of spec.backup is rejected, and the standby is promoted', () => {
  test.for(['backup', '0', 'leader'])('the primary stops after the loss of spot-%s', async (lease) => {
    const { east, west, record, act, promote, reaches, serves, wait, createStandby } = await startSites();
    await createStandby();
    await act(east, 'remove spec.backup');
    await reaches(east, 'BackupTargetInUse', 'Accepted');
    const key = { ...east.key, name: `${east.key.name}-${lease}` };
    const uid = east.model.peek(Lease, key)?.metadata.uid ?? '';
    await east.userClient.delete(Lease, key, { preconditions: { uid } });
    await wait(80);
    expect(record.isServing(east)).toBe(true);
    await promote(west);
    await serves(west);
    expect(record.isServing(east)).toBe(false);
  });
});

test('a promotion continues the newest history that it has fenced, although the record is lost', async () => {
  const { world, east, west, act, promote, reaches, serves, wait, createStandby } = await startSites();
  await createStandby();
  await act(east, 'restore to a new book of the same name');
  await wait(150);
  const newest = east.book?.metadata.uid;
  await promote(west);
  await reaches(east, 'Fenced');
  world.target.erase(world.target.records);
  await serves(west);
  expect(west.book?.status?.recovery?.uid).toBe(newest);
});

test.for([
  ['nothing', /^$/, false],
  ['the record', /ownership/, true],
] as const)('an undo blocks the accounts that were paid out, after the loss of %s', async ([, lost, blocksAll]) => {
  const { user, world, east, west, promote, reaches, serves, wait, createStandby } = await startSites({
    hasBalances: true,
  });
  await createStandby();
  await promote(west);
  await serves(west);
  await wait(60);
  west.rebuild();
  world.target.erase(world.target.names().filter((name) => lost.test(name)));
  for (const reason of blocksAll ? ['FenceMissing'] : ['Fenced', 'FenceMissing']) {
    await reaches(east, reason);
    await wait(20);
    await followRemedy(user, east);
  }
  await serves(east);
  await wait(30);
  const { blocked } = east.kubelet.members[0]?.volume.log?.exchange ?? {};
  expect(blocked?.size).toBeGreaterThan(0);
  expect(blocked?.has('fees')).toBe(blocksAll);
});

test('the demotion of a fenced book whose backups have expired names a way out', async () => {
  const { user, world, east, west, act, promote, until, reaches, serves, wait, createStandby } = await startSites();
  await createStandby();
  await promote(west);
  await reaches(east, 'Fenced');
  await serves(west);
  const history = east.book?.metadata.uid ?? '';
  await act(east, 'remove spec.backup');
  await act(east, 'delete and reapply');
  await until(() => east.book?.metadata.uid !== history && east.condition('Ready')?.reason === 'Fenced');
  // The successor restarts, and so forgets the fence that it would write again.
  west.startOutage('power', 5_000);
  world.target.erase([...world.target.names(history), ...world.target.records]);
  await user.correct(east);
  await user.request(east, transitionKeys.demote);
  await until(() => /recreate it as a standby/.test(east.condition('Ready')?.message ?? ''));
  await followRemedy(user, east);
  await reaches(east, 'FenceMissing');
  await wait(30);
  await followRemedy(user, east);
  await reaches(east, 'Standby');
});

test('a demoted book has a way out after the fence of its lost successor is removed', async () => {
  const { user, east, west, act, reaches, serves, wait, createStandby } = await startSites();
  await createStandby();
  await act(east, 'switch over');
  await user.world.until(() => user.world.record.isServing(west), 60);
  west.rebuild();
  for (const _ of ['remove the fence', 'withdraw the demotion']) {
    await wait(20);
    await followRemedy(user, east);
  }
  await reaches(east, 'FenceMissing');
  await followRemedy(user, east);
  await serves(east);
});

test('a former primary that loses spec.backup as a standby says to set it back', async () => {
  const { user, east, act, reaches, createStandby, switchOver } = await startSites();
  await createStandby();
  await switchOver(east);
  await act(east, 'remove spec.backup');
  await reaches(east, 'NoBackupPlace');
  expect(await followRemedy(user, east)).toBe(true);
  await reaches(east, 'Standby');
});

test('a restore in place does not close a history that was promoted and has expired', async () => {
  const { world, east, west, act, promote, until, reaches, serves, createStandby } = await startSites({
    operatorDelayMs: 2_000,
  });
  await createStandby();
  const unsubscribe = east.model.onWrite(() => {
    if (east.book?.status?.phase === 'Closing') east.startOutage('target', 150_000);
  });
  await act(east, 'restore in place');
  await until(() => east.isDown('target'));
  unsubscribe();
  await promote(west);
  await serves(west);
  west.startOutage('target', 600_000);
  world.target.erase(world.target.names('east/'));
  await reaches(east, 'HistoryLost');
  expect(east.kubelet.members[0]?.volume.length).toBeGreaterThan(0);
});

test('a book that is deleted while its StatefulSet is replaced leaves no member running', async () => {
  const { user, east, until } = await startSites({ replicas: 3 });
  const uid = east.model.peek(StatefulSet, east.key)?.metadata.uid ?? '';
  east.startOutage('operator', 3_000);
  await east.userClient.delete(StatefulSet, east.key, { preconditions: { uid }, propagationPolicy: 'Orphan' });
  expect(await user.remove(east)).toBe(true);
  await until(() => east.model.objects(Pod).length === 0, 30);
});

describe('a book without data is fenced by a promotion that does not finish', () => {
  async function interruptPromotion() {
    const sites = await startSites();
    const { user, world, east, west, act, promote, until, reaches, createStandby } = sites;
    await createStandby();
    await act(east, 'lose a volume');
    await reaches(east, 'DataLost');
    await promote(west);
    await until(() => world.target.fenced.length > 0);
    west.rebuild();
    await reaches(east, 'Fenced');
    await sites.wait(20);
    await followRemedy(user, east);
    await reaches(east, 'FenceMissing');
    return sites;
  }

  test('it offers to restore the backups, and not to start empty under the fence', async () => {
    const { user, east, serves } = await interruptPromotion();
    await followRemedy(user, east);
    await serves(east);
  });
});

test('a restore in place of a book without a standby does not need its ownership record', async () => {
  const { world, east, act, until, serves } = await startSites();
  await act(east, 'restore in place');
  await until(() => east.book?.status?.timeline === 2);
  world.target.objects.set(world.target.records.at(-1) ?? '', Buffer.from('damaged'));
  await serves(east);
});

test('a target that is changed back right after the standby was abandoned names the one to return to', async () => {
  const { user, east, act, reaches, serves, wait, createStandby } = await startSites();
  await createStandby();
  await act(east, 'demote');
  await act(east, 'retire the standby, and change the backup prefix');
  await wait(2);
  await act(east, 'set spec.backup back');
  await reaches(east, 'BackupTargetInUse');
  expect(east.condition('Ready')?.message).toContain('Set spec.backup.target back to s3://books/other');
  await act(east, 'withdraw all requests');
  await followRemedy(user, east);
  await serves(east);
});

test('a restore in place keeps the volumes if the backup target changes after its trial', async () => {
  const { user, east, act, until, reaches, serves, wait } = await startSites();
  await act(east, 'restore in place');
  await until(() => east.book?.status?.transition?.closing === true);
  const volume = east.kubelet.members[0]?.volume;
  await act(east, 'change the backup prefix');
  await reaches(east, 'BackupTargetInUse', 'Accepted');
  await wait(60);
  expect(east.kubelet.members[0]?.volume).toBe(volume);
  await followRemedy(user, east);
  await serves(east);
});

test.for([1, 3])('a fenced book of %i that is applied again without its data has a way out', async (replicas) => {
  const { user, east, west, act, promote, reaches, wait, createStandby } = await startSites({ replicas });
  await createStandby();
  await promote(west);
  await wait(50);
  west.rebuild();
  await act(east, 'lose two volumes');
  await wait(4);
  await act(east, 'delete and reapply');
  await reaches(east, 'Fenced');
  await wait(10);
  await followRemedy(user, east);
  await reaches(east, 'FenceMissing');
  await followRemedy(user, east);
  await reaches(east, 'EarlierHistory');
});

test('a fenced book that is applied again starts no history that could be selected as current', async () => {
  const { user, world, east, west, act, promote, reaches, serves, wait, createStandby } = await startSites();
  await createStandby();
  await promote(west);
  await serves(west);
  await act(east, 'delete and reapply');
  await wait(60);
  east.rebuild();
  world.target.erase(world.target.records);
  // The successor writes the lost fence again.
  await wait(20);
  await user.reapply(east);
  await reaches(east, 'EarlierHistory');
  expect(east.condition('Ready')?.message).toContain(`backup target: west/spot/${west.book?.metadata.uid}`);
});

test('a book that loses its data just after a change of its target is restored from the former one', async () => {
  const { user, east, act, until, serves } = await startSites();
  const message = () => east.condition('Ready')?.message ?? '';
  await act(east, 'lose two volumes');
  await act(east, 'change the backup prefix');
  await until(() => message().includes('Set spec.backup.target back to s3://books/shop'));
  await followRemedy(user, east);
  await until(() => message().includes('--in-place'));
  await user.restore(east, Number(east.book?.status?.backup?.lastSequence));
  await serves(east);
});

test('a book that has abandoned its standby can return to the target that has its backups', async () => {
  const { user, east, act, until, createStandby } = await startSites({ operatorDelayMs: 2_000 });
  const message = () => east.condition('Ready')?.message ?? '';
  await createStandby();
  await act(east, 'retire the standby, and change the backup prefix');
  await act(east, 'lose two volumes');
  await until(() => message().includes('Set spec.backup.target back to s3://books/shop to restore'));
  await followRemedy(user, east);
  await until(() => message().includes('--in-place'));
});

test('a demoted book that loses its volume and its history at once does not forget its standby', async () => {
  const { world, east, act, reaches, until, createStandby } = await startSites({ operatorDelayMs: 2_000 });
  await createStandby();
  await act(east, 'switch over');
  await until(() => world.record.isReplaced(east));
  world.target.erase(world.target.names('east/'));
  await act(east, 'lose a volume');
  await reaches(east, 'HistoryLost');
});

test('a standby that enrolls in a lost history does not hide a promotion, which can be undone', async () => {
  const { user, world, east, west, act, promote, reaches, until, serves, wait, createStandby } = await startSites();
  await createStandby();
  await act(east, 'demote');
  await reaches(east, 'Demoted');
  east.startOutage('target', 600_000);
  await promote(west);
  await until(() => world.record.isServing(west));
  await act(west, 'rebuild the cluster');
  world.target.erase(world.target.names());
  east.endOutages();
  await user.annotate(east, { [transitionKeys.demote]: null });
  await reaches(west, 'StandbyUnconfirmed');
  await wait(30);
  await reaches(east, 'HistoryLost');
  await followRemedy(user, east);
  await serves(east);
  expect(Number(east.book?.status?.sequence)).toBeGreaterThan(20e9);
});

test('a restore in place whose backups expire does not advise a change of the target', async () => {
  const { east, act, until, reaches } = await startSites({ operatorDelayMs: 2_000 });
  await act(east, 'restore in place', 1);
  await until(() => east.book?.status?.phase === 'DeletingVolumes');
  await act(east, 'expire old objects');
  await reaches(east, 'MemberFails');
  expect(east.condition('Ready')?.message).toContain('nothing can be restored. If the first PersistentVolumeClaim');
});

test('a fenced book that loses its volume as it is applied again is offered the promoted history', async () => {
  const { user, east, west, act, promote, reaches, serves, wait, createStandby } = await startSites({
    sharesNamespace: true,
  });
  await createStandby();
  await promote(west);
  await serves(west);
  await reaches(east, 'Fenced');
  await act(east, 'delete and reapply');
  east.startOutage('target', 20_000);
  await wait(4);
  await act(east, 'lose two volumes');
  await reaches(east, 'EarlierHistory');
  await user.chooseHistory(east, 'standby');
  await reaches(east, 'Standby');
});

test('a fenced book that is applied again without spec.backup says to set it back', async () => {
  const { user, east, west, promote, reaches, until, createStandby } = await startSites();
  await createStandby();
  await promote(west);
  await reaches(east, 'Fenced');
  await user.remove(east);
  await user.reapply(east, ({ backup: _, ...spec }) => spec);
  await reaches(east, 'Fenced');
  await followRemedy(user, east);
  await until(() => east.condition('Ready')?.message.includes('kubectl sluice book demote') === true);
  expect(east.book?.spec.backup).toBeDefined();
});

test('the backups that a replaced book uploads after its fence has expired are not offered', async () => {
  const { user, world, east, west, act, promote, reaches, serves, until, createStandby } = await startSites();
  await createStandby();
  await promote(west);
  await serves(west);
  await act(east, 'delete and reapply');
  await reaches(east, 'Fenced');
  west.startOutage('target', 600_000);
  world.target.erase(world.target.names('east/'));
  await until(() => east.book?.status?.backup !== undefined);
  east.rebuild();
  await user.reapply(east);
  await reaches(east, 'EarlierHistory');
  expect(east.condition('Ready')?.message).toContain('no backups there that can be continued');
});

test('a promotion that loses its volume and its fence is reported as a standby again', async () => {
  const { east, west, act, promote, reaches, until, createStandby } = await startSites();
  await createStandby();
  await promote(west);
  await until(() => west.book?.status?.recovery?.phase === 'Completed');
  east.rebuild();
  await act(west, 'lose two volumes');
  await act(west, 'expire old objects');
  await reaches(west, 'StandbyFails');
});

test('a book that is applied again over a lost history can undo the promotion', async () => {
  const { user, world, east, west, promote, reaches, until, serves, createStandby } = await startSites();
  await createStandby();
  await user.remove(east);
  await promote(west);
  await until(() => world.record.isServing(west));
  west.rebuild();
  world.target.erase(world.target.names());
  await user.reapply(east);
  await reaches(east, 'HistoryLost');
  await until(() => east.book?.status?.backup !== undefined);
  await user.createStandby(west);
  await reaches(west, 'StandbyUnconfirmed');
  expect(east.condition('Ready')?.reason).toBe('HistoryLost');
  await user.remove(west, { withVolumes: true });
  await followRemedy(user, east);
  await serves(east);
});

test('a demotion names a way out if the ownership record is lost meanwhile', async () => {
  const { user, east, act, reaches, until, createStandby } = await startSites();
  await createStandby();
  await act(east, 'demote');
  await reaches(east, 'Demoted');
  await act(east, 'delete the ownership record');
  await until(() => east.condition('Transitioning')?.message.includes('has lost the ownership record') === true);
  await followRemedy(user, east);
  await reaches(east, 'HistoryLost');
});

test('a watermark shows an earlier book whose record was lost before its first snapshot', async () => {
  const { world, east, act, reaches } = await startSites();
  const [snapshot = ''] = world.target.names().filter((name) => name.includes('/snapshot-'));
  east.rebuild();
  world.target.erase(world.target.names());
  world.target.objects.set(snapshot.replace(/snapshot-\d+/, `head-${'0'.repeat(16)}`), new Uint8Array());
  await act(east, 'rebuild the cluster');
  await reaches(east, 'EarlierHistory');
});

test('an undo starts if the same edit withdraws a demotion that came too late', async () => {
  const { user, east, west, record, act, promote, reaches, serves, until, createStandby } = await startSites();
  await createStandby();
  east.startOutage('target', 100_000);
  await promote(west);
  await serves(west);
  await reaches(east, 'Fenced');
  await act(east, 'demote');
  await reaches(east, 'PromotedEarly', 'Transitioning');
  await user.remove(west, { withVolumes: true });
  const [, key = '', id = ''] = /(\S+remove-fence)=(\w+)/.exec(east.condition('Ready')?.message ?? '') ?? [];
  await user.annotate(east, { [key]: id });
  await reaches(east, 'FenceMissing');
  const [, toSequence] = /--to-sequence (\d+)/.exec(east.condition('Ready')?.message ?? '') ?? [];
  expect(Number(toSequence)).toBeLessThanOrEqual(Number(east.book?.status?.sequence));
  record.undidPromotion(east);
  const restore = JSON.stringify({ replaces: east.book?.metadata.uid, toSequence, force: true });
  await user.annotate(east, { [transitionKeys.restore]: restore, [transitionKeys.demote]: null });
  await until(() => east.book?.status?.recovery?.sequence === toSequence);
  await serves(east);
});

test('the answer to a lost history does not hold for a later loss', async () => {
  const { user, world, east, west, record, promote, reaches, until, serves, createStandby } = await startSites();
  await createStandby();
  await user.remove(west, { withVolumes: true });
  east.startOutage('power', 30_000);
  world.target.erase(world.target.records);
  await reaches(east, 'HistoryLost');
  await user.chooseHistory(east, 'new');
  await serves(east);
  await createStandby();
  east.startOutage('power', 200_000);
  await promote(west);
  await serves(west);
  west.startOutage('target', 600_000);
  world.target.erase(world.target.names('east/'));
  await until(() => !east.isDown('power'), 200);
  await reaches(east, 'HistoryLost');
  expect(record.failure).toBeUndefined();
  await user.remove(west, { withVolumes: true });
  record.undidPromotion(east);
  await user.chooseHistory(east, 'new');
  await serves(east);
});
