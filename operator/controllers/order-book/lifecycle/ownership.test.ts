import type { BackupPlace, OrderBookSpec } from '@sluice/api';
import { PersistentVolumeClaim } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { backup } from '../testing/plans.ts';
import { followRemedy } from '../testing/sites/remedies.ts';
import { startSites } from '../testing/sites/scenario.ts';

describe('the primary leaves its backup target, and the standby is then promoted', () => {
  const target = { s3: { ...backup.target.s3, prefix: 'other' } } as BackupPlace['target'];
  const edits: Record<string, (spec: OrderBookSpec) => OrderBookSpec> = {
    'a changed prefix': (spec) => ({ ...spec, backup: { ...backup, ...spec.backup, target } }),
    'a removed spec.backup': ({ backup: _, ...spec }) => spec,
  };

  test.each(Object.entries(edits))('%s is refused, so the promotion stops the primary', async (_, edit) => {
    const { user, east, west, record, promote, reaches, serves, wait, createStandby } = await startSites();
    await createStandby();
    await wait(20);
    await user.edit(east, edit);
    await reaches(east, 'BackupTargetInUse', 'Accepted');
    expect(east.condition('BackedUp')?.message ?? '').not.toContain('/other');
    await promote(west);
    await serves(west);
    expect(record.isServing(east)).toBe(false);
    await followRemedy(user, east);
    await reaches(east, 'Fenced');
  });

  test.each(Object.entries(edits))('%s is accepted with the annotation that the message gives', async (_, edit) => {
    const { user, east, west, reaches, serves, wait, createStandby } = await startSites();
    await createStandby();
    await wait(20);
    await user.edit(east, edit);
    await reaches(east, 'BackupTargetInUse', 'Accepted');
    await user.remove(west, { withVolumes: true });
    const [, key = '', value = ''] = /(\S+abandon-standby)=(\S+)/.exec(east.condition('Ready')?.message ?? '') ?? [];
    await user.annotate(east, { [key]: value });
    await serves(east);
    expect(east.condition('Accepted')?.status).toBe('True');
  });
});

describe('after a promotion, a bucket rule expires the old history', () => {
  async function expireAfterPromotion(replicas: number) {
    const sites = await startSites({ replicas });
    const { world, east, west, promote, reaches, serves, createStandby } = sites;
    await createStandby();
    await promote(west);
    await serves(west);
    await reaches(east, 'Fenced');
    // A running successor would write the fence again.
    await sites.until(() => west.book?.status?.backup !== undefined);
    west.startOutage('target', 150_000);
    for (const name of world.target.names('east/')) world.target.objects.delete(name);
    await reaches(east, 'FenceMissing');
    return sites;
  }

  test('the primary stays fenced, also after a restart, until it is recreated as a standby', async () => {
    const { user, east, record, reaches, wait } = await expireAfterPromotion(1);
    east.startOutage('power', 10_000);
    await wait(100);
    expect(record.isServing(east)).toBe(false);
    await followRemedy(user, east);
    await reaches(east, 'Standby');
  });

  test('a member that gets a new volume is fenced too', async () => {
    const { east, act, wait } = await expireAfterPromotion(3);
    await act(east, 'lose a volume');
    await wait(100);
    expect(east.model.objects(PersistentVolumeClaim)).toHaveLength(3);
    expect(east.kubelet.members.map(({ isOpen }) => isOpen)).toEqual([false, false, false]);
  });

  test('a restore in place that does not confirm the undo is refused', async () => {
    const { user, east, reaches } = await expireAfterPromotion(1);
    await user.restore(east, 1);
    await reaches(east, 'RestoreRefused', 'Transitioning');
    expect(east.condition('Transitioning')?.message).toContain('--force');
  });

  test('an undo issues none of the order IDs of the promoted book again', async () => {
    const { user, east, west, serves, wait } = await expireAfterPromotion(1);
    await user.remove(west, { withVolumes: true });
    await wait(400);
    await followRemedy(user, east);
    await serves(east);
    expect(east.kubelet.members[0]?.volume.log?.exchange.sequence).toBeGreaterThan(2e10);
  });
});

test('a switchover is undone after the new site is lost: IDs are skipped on a new timeline', async () => {
  const { user, east, west, act, promote, reaches, serves, wait, createStandby } = await startSites();
  await createStandby();
  await wait(20);
  await act(east, 'demote');
  await reaches(east, 'Demoted');
  east.startOutage('operator', 90_000);
  await promote(west);
  await serves(west);
  await wait(30);
  await act(east, 'withdraw all requests');
  await user.remove(west, { withVolumes: true });
  for (const reason of ['Fenced', 'FenceMissing']) {
    await reaches(east, reason);
    await wait(20);
    await followRemedy(user, east);
  }
  await serves(east);
  expect(east.book?.status?.timeline).toBe(2);
  expect(east.kubelet.members[0]?.volume.log?.exchange.sequence).toBeGreaterThan(1e10);
});
