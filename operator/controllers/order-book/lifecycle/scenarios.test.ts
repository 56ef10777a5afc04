import { transitionKeys } from '@sluice/contract';
import { PersistentVolumeClaim, Pod } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { play } from '../testing/sites/play.ts';
import { followRemedy } from '../testing/sites/remedies.ts';
import { startSites } from '../testing/sites/scenario.ts';
import type { Site } from '../testing/sites/site.ts';
import { BALANCES } from '../testing/sites/user.ts';

// Combinations of operations at two simulated sites. The client's record judges every run; see testing/sites/record.ts.

const claimUids = (site: Site) => site.model.objects(PersistentVolumeClaim).map(({ metadata }) => metadata.uid);
const sequenceOf = (site: Site) => site.kubelet.members[0]?.volume.log?.exchange.sequence ?? 0;

describe('two writers', () => {
  test('the primary is down for a restore in place, and its standby is promoted', async () => {
    const { east, west, record, act, promote, until, reaches, serves, wait, createStandby } = await startSites({
      operatorDelayMs: 2_000,
    });
    await createStandby();
    await act(east, 'restore in place');
    await until(() => east.book?.status?.phase === 'DeletingVolumes');
    east.startOutage('power', 60_000);
    await promote(west);
    await reaches(west, 'StandbyFails');
    await wait(50);
    expect(record.isServing(west)).toBe(false);
    // The request is still there, so the standby takes over the new timeline as soon as that has backups.
    await serves(west);
    await reaches(east, 'Fenced');
  });

  test('a reapplied primary is restored in place, and the standby of its earlier UID is promoted', async () => {
    const { east, west, record, act, promote, until, reaches, serves, wait, createStandby } = await startSites();
    await createStandby();
    await act(east, 'delete and reapply');
    await serves(east);
    await wait(20);
    await act(east, 'restore in place');
    await until(() => east.book?.status?.timeline === 2);
    await serves(east);
    await promote(west);
    await serves(west);
    await reaches(east, 'Fenced');
    expect(west.book?.status?.recovery?.uid).toBe(`${east.book?.metadata.uid}-2`);
    expect(record.isServing(east)).toBe(false);
  });

  test('all volumes of a demoted book are replaced, and it is reapplied after the promotion', async () => {
    const { east, west, act, promote, until, reaches, serves, createStandby } = await startSites({
      replicas: 3,
      storageClass: 'offline',
    });
    await createStandby();
    await act(east, 'demote');
    await reaches(east, 'Demoted');
    const claims = claimUids(east);
    await act(east, 'change the storage class');
    await until(() => claimUids(east).filter((uid) => !claims.includes(uid)).length === 3);
    await reaches(east, 'AsSpecified', 'VolumeSized');
    await until(() => east.condition('Ready')?.message.includes('Promote the standby now') === true);
    await act(east, 'delete and reapply');
    await serves(east);
    await promote(west);
    await serves(west);
    await reaches(east, 'Fenced');
  });

  test('a promotion that writes the fence first stops the restore, and the volume is kept', async () => {
    const { east, west, act, promote, until, reaches, serves, createStandby } = await startSites();
    await createStandby();
    const claims = claimUids(east);
    await act(east, 'restore in place');
    await until(() => east.book?.status?.phase === 'Pausing');
    await promote(west);
    await serves(west);
    await reaches(east, 'RestoreRefused', 'Transitioning');
    expect([east.book?.status?.phase, claimUids(east)]).toEqual(['Fenced', claims]);
  });

  test('after a switchover, delete the demoted book and reapply its manifest over its retained volume', async () => {
    const { east, west, record, act, reaches, createStandby, switchOver } = await startSites();
    await createStandby();
    await switchOver(east);
    await act(east, 'delete and reapply');
    await reaches(east, 'DataLost');
    expect(east.condition('Ready')?.message).toContain(
      `it was waiting for the data of west/spot/${west.book?.metadata.uid}`,
    );
    expect(record.isServing(east)).toBe(false);
  });

  test('a standby that is deleted and reapplied over its retained volume stays a standby', async () => {
    const { west, act, reaches, createStandby } = await startSites();
    await createStandby();
    const claims = claimUids(west);
    await act(west, 'delete and reapply');
    await reaches(west, 'Standby');
    expect(claimUids(west)).toEqual(claims);
  });

  test('the primary stops seconds after its standby is created, and wakes after the promotion', async () => {
    const { user, east, west, record, act, promote, reaches, serves } = await startSites();
    await act(east, 'hibernate');
    await user.createStandby(west);
    await reaches(west, 'StandbyUnconfirmed');
    await promote(west);
    await serves(west);
    const acknowledged = record.trace.filter((line) => line.includes('east acknowledges'));
    await act(east, 'wake');
    await reaches(east, 'Fenced');
    expect(record.trace.filter((line) => line.includes('east acknowledges'))).toEqual(acknowledged);
  });

  test('a withdrawn demotion does not resume after a promotion that it could not see', async () => {
    const { east, west, record, act, promote, reaches, serves, wait, createStandby } = await startSites();
    await createStandby();
    await act(east, 'demote');
    await reaches(east, 'Demoted');
    east.startOutage('target', 120_000);
    await promote(west);
    await serves(west);
    await act(east, 'withdraw all requests');
    await wait(100);
    expect([east.book?.status?.phase, record.isServing(east)]).toEqual(['CheckingFence', false]);
    await reaches(east, 'Fenced');
  });

  test('after a withdrawn demotion, the book is Ready only once it accepts orders', async () => {
    const { east, act, reaches, createStandby } = await startSites();
    await createStandby();
    await act(east, 'demote');
    await reaches(east, 'Demoted');
    await act(east, 'withdraw all requests');
    await reaches(east, 'LeaderServes');
    expect(east.kubelet.members[0]?.accepts).toBe(true);
  });

  test.for([
    ['without a standby starts', false, 'Serving'],
    ['with a standby waits', true, 'CheckingFence'],
  ] as const)('while the backup target is unreachable, a book %s', async ([, hasStandby, phase]) => {
    const { east, record, act, wait, createStandby } = await startSites();
    if (hasStandby) await createStandby();
    await wait(30);
    east.startOutage('target', 600_000);
    await act(east, 'power off');
    await wait(90);
    expect([east.book?.status?.phase, record.isServing(east)]).toEqual([phase, !hasStandby]);
  });

  test('order IDs continue across a switchover, and skip ahead after an unplanned promotion', async () => {
    const { east, west, promote, serves, createStandby, switchOver } = await startSites();
    await createStandby();
    await switchOver(east);
    expect(sequenceOf(west)).toBeLessThan(1_000);
    await promote(east);
    await serves(east);
    expect(sequenceOf(east)).toBeGreaterThan(10_000_000_000);
  });
});

describe('irreversible steps', () => {
  test('a typo in storageClassName, then a restore in place', async () => {
    const { east, record, act, until, reaches, serves } = await startSites();
    const claims = claimUids(east);
    await act(east, 'mistype the storage class');
    await act(east, 'restore in place');
    await reaches(east, 'RestoreRefused', 'Transitioning');
    expect([claimUids(east), record.isServing(east)]).toEqual([claims, true]);
    await act(east, 'correct the spec');
    await until(() => east.book?.status?.timeline === 2);
    await serves(east);
  });

  test("the standby's spec lacks the primary's balances", async () => {
    const { user, east, west, record, act, reaches, serves, wait, createStandby } = await startSites();
    await createStandby();
    await act(east, 'enable balances');
    await reaches(west, 'StandbyFails');
    expect(west.condition('Ready')?.message).toContain('Copy spec.balances');
    await user.forcePromotion(west);
    await wait(40);
    expect(record.isServing(east)).toBe(true);
    await user.edit(west, (spec) => ({ ...spec, balances: BALANCES }));
    await serves(west);
  });

  test('demote checks the broker before it pauses', async () => {
    const { east, record, act, reaches, wait, createStandby } = await startSites({ publishes: true });
    await createStandby();
    east.startOutage('broker', 60_000);
    await reaches(east, 'BrokerUnreachable', 'Published');
    await act(east, 'demote');
    await wait(30);
    expect([east.condition('Transitioning')?.reason, record.isServing(east)]).toEqual(['DemotionWaits', true]);
    await reaches(east, 'Demoted');
  });

  test('a dry run of a restore tries the backups and pauses nothing', async () => {
    const { user, east, record, reaches, wait } = await startSites();
    const request = {
      replaces: east.book?.metadata.uid,
      toSequence: east.book?.status?.backup?.lastSequence,
      dryRun: true,
    };
    await user.annotate(east, { [transitionKeys.restore]: JSON.stringify(request) });
    await reaches(east, 'DryRunPassed', 'Transitioning');
    await wait(30);
    expect([east.book?.status?.phase, record.isServing(east)]).toEqual(['Serving', true]);
  });
});

describe('remedies', () => {
  test('the only volume is lost, the backups are complete, restore in place', async () => {
    const { user, east, act, reaches, serves } = await startSites();
    await act(east, 'lose a volume');
    await reaches(east, 'DataLost');
    const [, sequence] = /--in-place --to-sequence (\d+)/.exec(east.condition('Ready')?.message ?? '') ?? [];
    await user.restore(east, Number(sequence));
    await serves(east);
    expect(east.book?.status?.recovery).toMatchObject({ phase: 'Completed', sequence });
  });

  test('switch over, then restore the new primary in place, and switch back', async () => {
    const { east, west, act, until, reaches, serves, createStandby, switchOver } = await startSites({ replicas: 3 });
    await createStandby();
    await switchOver(east);
    await act(west, 'restore in place');
    await until(() => east.book?.status?.recovery?.uid === `${west.book?.metadata.uid}-2`);
    await serves(west);
    await reaches(east, 'Standby');
    await switchOver(west);
  });

  test('after scaling in, the loss of the only volume is not blamed on a quorum with the removed members', async () => {
    const { east, act, until, reaches } = await startSites({ replicas: 3 });
    await act(east, 'scale');
    await until(() => east.kubelet.members.length === 1);
    await act(east, 'lose a volume');
    await reaches(east, 'DataLost');
    expect(east.condition('Ready')?.message).toContain('--in-place');
  });

  test('a fenced book that has lost its volume is restored once the fence is removed', async () => {
    const { user, east, west, act, promote, reaches, serves, wait, createStandby } = await startSites();
    await createStandby();
    await promote(west);
    await serves(west);
    await reaches(east, 'Fenced');
    await act(east, 'lose a volume');
    await wait(20);
    await user.remove(west, { withVolumes: true });
    expect(await followRemedy(user, east)).toBe(true);
    await reaches(east, 'FenceMissing');
    expect(await followRemedy(user, east)).toBe(true);
    await serves(east);
  });

  test('a promotion after an undone one issues none of its order IDs again', async () => {
    const { user, east, west, promote, reaches, serves, wait, createStandby } = await startSites();
    const firstIds: number[] = [];
    for (const _ of [1, 2]) {
      await createStandby();
      await promote(west);
      await serves(west);
      firstIds.push(sequenceOf(west));
      await reaches(east, 'Fenced');
      await user.remove(west, { withVolumes: true });
      await followRemedy(user, east);
      await reaches(east, 'FenceMissing');
      await wait(20);
      await followRemedy(user, east);
      await serves(east);
      await wait(20);
    }
    // The undo skips ten billion beyond the first promoted book's last archived command, and so continues in range 2.
    expect(firstIds.map((id) => Math.floor(id / 1e10))).toEqual([1, 3]);
  });

  test("the status has a remedy for a standby's fixed volume, and reports the commands that only a fenced book has", async () => {
    const { east, west, act, promote, reaches, serves, wait, createStandby } = await startSites();
    await createStandby();
    await act(west, 'expand the volumes');
    await reaches(west, 'GrowthNotSupported', 'VolumeSized');
    expect(west.condition('VolumeSized')?.message).toContain('recreate it as a standby');
    east.startOutage('target', 60_000);
    await promote(west);
    await serves(west);
    await reaches(east, 'Fenced');
    await wait(15);
    expect(east.condition('Ready')?.message).toContain('hold the only copy of the commands after');
  });

  test.each([false, true])('a standby loses its volume as it starts (after a switchover: %s)', async (hasSwitched) => {
    const { user, east, west, act, promote, until, reaches, serves, createStandby, switchOver } = await startSites();
    await createStandby();
    if (hasSwitched) await switchOver(east);
    const standby = hasSwitched ? east : west;
    await promote(standby);
    await until(() => standby.kubelet.members.some(({ volume }) => volume.log !== undefined));
    await act(standby, 'lose a volume');
    await reaches(standby, 'DataLost');
    expect(await followRemedy(user, standby)).toBe(true);
    await serves(standby);
  });

  test('an order book that is applied again on one of its three volumes reports the lost quorum', async () => {
    const { user, east, act, reaches, serves } = await startSites({ replicas: 3 });
    await act(east, 'delete and reapply');
    await act(east, 'lose two volumes');
    await reaches(east, 'QuorumLost');
    expect(await followRemedy(user, east)).toBe(true);
    await serves(east);
  });

  test('a refused demotion of such an order book names the lost quorum', async () => {
    const { east, west, act, promote, reaches, serves, createStandby } = await startSites({ replicas: 3 });
    await createStandby();
    await act(east, 'delete and reapply');
    await act(east, 'lose two volumes');
    await promote(west);
    await serves(west);
    await reaches(east, 'Fenced');
    await act(east, 'demote');
    await reaches(east, 'DemotionRefused', 'Transitioning');
  });

  test('a standby is reapplied on a volume whose promotion the operator has not seen', async () => {
    const { user, west, act, promote, reaches, serves, wait, createStandby } = await startSites({
      operatorDelayMs: 2_000,
    });
    await createStandby();
    await promote(west);
    await wait(3);
    west.startOutage('operator', 90_000);
    await act(west, 'delete and reapply');
    await reaches(west, 'VolumeInUse');
    expect(await followRemedy(user, west)).toBe(true);
    await serves(west);
  });

  test('a promoted order book is reapplied without its volume, and its stale standby takes over', async () => {
    const { user, east, west, act, until, reaches, serves, createStandby, switchOver } = await startSites();
    await createStandby();
    await switchOver(east);
    await act(west, 'delete and reapply');
    await act(west, 'lose a volume');
    await reaches(west, 'StandbyUnconfirmed');
    await until(() => east.condition('Ready')?.reason === 'StandbyStale', 400);
    await user.request(east, 'sluice.dev/promote');
    await serves(east);
  });

  test('an order book of three members is reapplied with one', async () => {
    const { user, east, serves } = await startSites({ replicas: 3 });
    await user.remove(east);
    await user.reapply(east, (spec) => ({ ...spec, replicas: 1 }));
    await serves(east);
    expect(east.book?.status?.members).toHaveLength(1);
  });

  test('a pending resize does not restart a standby that is being promoted', async () => {
    const sites = await startSites({ storageClass: 'offline' });
    const { world, west, act, promote, until, wait, createStandby } = sites;
    const podUid = () => west.model.peek(Pod, { ...west.key, name: 'spot-0' })?.metadata.uid;
    await createStandby();
    await act(west, 'expand the volumes');
    await wait(150);
    const before = podUid();
    await promote(west);
    await until(() => world.record.isServing(west));
    expect(podUid()).toBe(before);
  });

  test('an unfinished restore is remembered when the operator replaces its unbound claim', async () => {
    const { user, east, act, until, reaches } = await startSites({ operatorDelayMs: 2_000 });
    // A volume of another class is not kept during the restore.
    await user.edit(east, (spec) => ({ ...spec, storage: { ...spec.storage, storageClassName: 'offline' } }));
    await act(east, 'restore in place');
    await until(() => east.book?.status?.phase === 'DeletingVolumes');
    await act(east, 'mistype the size');
    await act(east, 'delete and reapply');
    await reaches(east, 'Unschedulable');
    await user.correct(east);
    await reaches(east, 'DataLost');
  });

  test('a demotion that waits for a member says why that member cannot run', async () => {
    const { east, act, until, reaches, wait, createStandby } = await startSites({
      replicas: 3,
      storageClass: 'rounding',
    });
    await createStandby();
    await act(east, 'demote');
    await reaches(east, 'Demoted');
    await act(east, 'mistype the size');
    await wait(12);
    await act(east, 'lose two volumes');
    await act(east, 'power off');
    await until(() => /stop accepting.*unbound/.test(east.condition('Transitioning')?.message ?? ''));
  });

  test('a demoted order book has a way out if the new primary lists one of its symbols with another tick', async () => {
    const { record } = await play({
      setup: { replicas: 1, storageClass: 'fixed', publishes: false, operatorDelayMs: 2_000 },
      steps: [
        { at: 'standby', action: 'create the standby', waitS: 30 },
        { at: 'primary', action: 'lose a volume', waitS: 12 },
        { at: 'primary', action: 'delete and reapply', waitS: 2 },
        { at: 'primary', action: 'list a symbol again with another tick', amount: 0.94, waitS: 4 },
      ],
    });
    expect(record.failure, record.trace.join('\n')).toBeUndefined();
  });

  test('an accepted data loss does not hide why the member fails', async () => {
    const { user, west, act, promote, until, reaches, createStandby } = await startSites();
    await createStandby();
    await promote(west);
    await until(() => west.kubelet.members.some(({ volume }) => volume.log !== undefined));
    await act(west, 'lose a volume');
    await reaches(west, 'DataLost');
    await act(west, 'list a symbol again with another tick');
    await followRemedy(user, west);
    await until(() => west.condition('Ready')?.message.includes('SLUICE_SYMBOL_CHANGED') === true);
  });

  test('a lost status neither repeats a restore nor returns to the earlier timeline', async () => {
    const { east, act, until, serves, wait } = await startSites();
    await act(east, 'restore in place');
    await until(() => east.book?.status?.timeline === 2);
    await serves(east);
    const claims = claimUids(east);
    await act(east, 'lose the status');
    await wait(60);
    expect([east.book?.status?.timeline, east.book?.status?.phase, claimUids(east)]).toEqual([2, 'Serving', claims]);
  });
});
