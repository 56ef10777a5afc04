import { PersistentVolumeClaim } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { TARGET_FOLDER } from '../backup/target.ts';
import { quantityBytes } from '../spec/quantity.ts';
import { followRemedy } from '../testing/sites/remedies.ts';
import { startSites } from '../testing/sites/scenario.ts';
import type { Site } from '../testing/sites/site.ts';
import { DEFAULT_CLASS } from '../testing/sites/storage-classes.ts';

const claims = (site: Site) => site.model.objects(PersistentVolumeClaim);
const sizesInGiB = (site: Site) =>
  claims(site).map(({ status }) => (quantityBytes(status?.capacity?.storage ?? '') ?? 0) / 2 ** 30);

describe('after a claim was expanded by hand, a new volume is as large', () => {
  async function expandedByHand() {
    const sites = await startSites({ storageClass: DEFAULT_CLASS });
    const { east, until, wait } = sites;
    const spec = { resources: { requests: { storage: '2Gi' } } };
    await east.userClient.mergePatch(PersistentVolumeClaim, { ...east.key, name: 'data-spot-0' }, { spec });
    await until(() => sizesInGiB(east)[0] === 2);
    await wait(10);
    return sites;
  }

  test('in a scale-out', async () => {
    const { east, act, until } = await expandedByHand();
    await act(east, 'scale');
    await until(() => east.book?.status?.readyReplicas === 3);
    expect(sizesInGiB(east)).toEqual([2, 2, 2]);
  });

  test('in a restore in place, also if the volume was lost', async () => {
    const { east, act, until, reaches, serves } = await expandedByHand();
    await act(east, 'lose a volume');
    await reaches(east, 'DataLost');
    await act(east, 'restore in place', 1);
    await until(() => east.book?.status?.timeline === 2);
    await serves(east);
    expect(sizesInGiB(east)).toEqual([2]);
  });

  test('in a demotion', async () => {
    const { east, createStandby, switchOver } = await expandedByHand();
    await createStandby();
    await switchOver(east);
    expect(sizesInGiB(east)).toEqual([2]);
  });
});

test.for([1, 3])(
  'a restore in place of %i members keeps the old data if the history expires after its check',
  async (replicas) => {
    const { east, world, user, act, until, serves, wait } = await startSites({ replicas, operatorDelayMs: 2_000 });
    const first = claims(east).find(({ metadata }) => metadata.name === 'data-spot-0')?.metadata.uid ?? '';
    const { log } = east.kubelet.volumes.get(first) ?? expect.unreachable();
    await act(east, 'restore in place');
    await until(() => east.book?.status?.phase === 'DeletingVolumes');
    world.target.erase(world.target.names('/snapshot-'));
    await until(() => east.book?.status?.recovery?.phase === 'Failed');
    await wait(30);
    expect(east.kubelet.volumes.get(first)?.log).toBe(log);
    expect(east.condition('Ready')?.message).toContain('it still has the data');

    await act(east, 'delete and reapply');
    for (let step = 0; step < 5 && east.book?.status?.phase !== 'Serving'; step++) {
      await wait(40);
      await followRemedy(user, east);
    }
    await serves(east);
    expect(east.kubelet.volumes.get(first)?.log).toBe(log);
  },
);

describe('a restore in place from a backup volume', () => {
  async function untilCommitted(replicas: number) {
    const sites = await startSites({ replicas, operatorDelayMs: 2_000 });
    const { east, world, user, act, until, wait } = sites;
    const target = { volume: { claimName: 'backups' } };
    await user.edit(east, (spec) => ({ ...spec, backup: { ...user.backup, target } }));
    await wait(60);
    const { log } = east.kubelet.members[0]?.volume ?? expect.unreachable();
    await act(east, 'restore in place');
    await until(() => east.book?.status?.phase === 'DeletingVolumes');
    const oldCopies = () => [...east.kubelet.volumes.values()].filter((volume) => volume.log === log).length;
    return { ...sites, store: world.stores.at(TARGET_FOLDER), oldCopies };
  }

  test.for([1, 3])('keeps the old data of %i members until the new data is there', async (replicas) => {
    const { east, store, oldCopies, until, serves, wait } = await untilCommitted(replicas);
    const objects = [...store.objects];
    store.erase(store.names('/snapshot-'));
    await until(() => east.book?.status?.recovery?.phase === 'Failed');
    await wait(30);
    expect(oldCopies()).toBe(1);
    for (const [name, content] of objects) store.objects.set(name, content);
    await serves(east);
    await until(() => east.book?.status?.readyReplicas === replicas);
    expect(oldCopies()).toBe(0);
  });

  test('replaces the volume of a single member only if no node can attach both', async () => {
    const { east, until, serves } = await untilCommitted(1);
    const [kept] = claims(east);
    east.kubelet.conflictingClaim = kept?.metadata.uid;
    await until(() => east.book?.status?.timeline === 2);
    await serves(east);
    expect(claims(east).map(({ metadata }) => metadata.uid)).not.toContain(kept?.metadata.uid);
  });
});
