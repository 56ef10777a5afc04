import { Lease, PersistentVolumeClaim, Pod } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { followRemedy } from '../testing/sites/remedies.ts';
import { startSites } from '../testing/sites/scenario.ts';
import type { Site } from '../testing/sites/site.ts';

const claims = (site: Site) => site.model.objects(PersistentVolumeClaim).map(({ metadata }) => metadata.uid);
const readyPods = (site: Site) => site.book?.status?.members?.filter(({ ready }) => ready).map(({ name }) => name);

/** Starts a book with one member, beside the second and third volume of an earlier book of the same name. */
async function besideEarlierVolumes({ wasScaledIn }: { readonly wasScaledIn: boolean }) {
  const sites = await startSites({ replicas: 3 });
  const { east, user, act, until, reaches, serves } = sites;
  if (wasScaledIn) await act(east, 'scale');
  await until(() => !wasScaledIn || east.model.objects(Pod).length === 2);
  await act(east, 'delete the resource and the first volume, and reapply it with one member');
  await reaches(east, 'EarlierHistory');
  await user.chooseHistory(east, 'new');
  await serves(east);
  return sites;
}

describe('retained volumes', () => {
  test.for([
    { earlier: 'was scaled in', wasScaledIn: true },
    { earlier: 'still has a quorum on them', wasScaledIn: false },
  ])('members on the volumes of an earlier book that $earlier do not serve', async ({ wasScaledIn }) => {
    const { east, user, record, act, reaches, serves, wait } = await besideEarlierVolumes({ wasScaledIn });
    const before = claims(east);
    await act(east, 'scale');
    await reaches(east, 'ForeignVolume');
    await wait(70);
    expect(east.condition('Ready')?.message).toContain('delete pvc/data-spot-1 pvc/data-spot-2 pod/spot-1 pod/spot-2');
    expect(readyPods(east)).toEqual(['spot-0']);
    expect(record.isServing(east)).toBe(true);
    expect(claims(east)).toEqual(before);

    await followRemedy(user, east);
    await serves(east);
    expect(readyPods(east)).toEqual(['spot-0', 'spot-1', 'spot-2']);
  });

  test('continuing the backups keeps the unused volumes of the earlier book, which may have later commands', async () => {
    const { east, user, act, offersRestore, reaches, serves } = await startSites({ replicas: 3 });
    const retained = claims(east).slice(1);
    await act(east, 'delete the resource and the first volume, and reapply it with one member');
    await reaches(east, 'EarlierHistory');
    await offersRestore(east);
    await user.chooseHistory(east, 'restore');
    await serves(east);
    expect(claims(east)).toEqual(expect.arrayContaining(retained));
  });

  test('a member with the log of an earlier book is not offered as a survivor', async () => {
    const { east, act, until, reaches } = await besideEarlierVolumes({ wasScaledIn: true });
    await act(east, 'scale');
    await reaches(east, 'ForeignVolume');
    const first = east.model.objects(PersistentVolumeClaim).findIndex(({ metadata }) => metadata.name.endsWith('-0'));
    await act(east, 'lose a volume', (first + 0.5) / 3);
    await until(() => east.book?.status?.phase === 'DataLost');
    expect(east.condition('Ready')).toMatchObject({
      reason: 'DataLost',
      message: expect.stringContaining('No member has the order book’s data'),
    });
  });

  test('the book keeps its log when its Lease is lost while members wait on other volumes', async () => {
    const { east, record, act, reaches, wait } = await besideEarlierVolumes({ wasScaledIn: false });
    await act(east, 'scale');
    await reaches(east, 'ForeignVolume');
    const leases = east.model.objects(Lease);
    const leader = leases.findIndex(({ metadata }) => metadata.name === 'spot-leader');
    await act(east, 'lose a Lease', (leader + 0.5) / leases.length);
    await wait(40);
    expect(readyPods(east)).toEqual(['spot-0']);
    expect(record.isServing(east)).toBe(true);
  });

  test('members return to the volumes that a scale-in of the same book has left', async () => {
    const { east, act, until, serves } = await startSites({ replicas: 3 });
    const before = claims(east);
    await act(east, 'scale');
    await until(() => east.model.objects(Pod).length === 2);
    await act(east, 'scale');
    await until(() => readyPods(east)?.length === 3);
    await serves(east);
    expect(claims(east)).toEqual(before);
  });
});
