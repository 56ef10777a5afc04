import { PersistentVolumeClaim } from '@sluice/runtime';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { SimulatedClass } from '../../testing/cluster/volumes.ts';
import { StorageClass } from '../observe.ts';
import { type ActionName, actions } from '../testing/sites/actions.ts';
import { perform } from '../testing/sites/play.ts';
import type { Site } from '../testing/sites/site.ts';
import type { Setup } from '../testing/sites/user.ts';

// Every request of a user is carried out, or answered in the status with a remedy that works.

/** Starts a primary in the east. */
async function sites(setup: Partial<Setup> = {}) {
  const user = await perform({ setup: { replicas: 1, storageClass: 'fixed', publishes: false, ...setup }, steps: [] });
  const { world } = user;
  const { east, west, record } = world;
  onTestFinished(() => {
    expect(record.failure, record.trace.join('\n')).toBeUndefined();
  });
  const until = async (condition: () => boolean) =>
    expect(await world.until(condition, 200), record.trace.join('\n')).toBe(true);
  const act = (site: Site, action: ActionName, amount = 0) => actions[action](user, site, amount);
  const reaches = (site: Site, reason: string, type = 'Ready') => until(() => site.condition(type)?.reason === reason);
  const serves = (site: Site) => until(() => record.isServing(site) && site.book?.status?.phase === 'Serving');
  const wait = (seconds: number) => world.until(() => false, seconds);
  return { user, world, east, west, record, until, act, reaches, serves, wait };
}

describe('stops and remedies', { timeout: 60_000 }, () => {
  test('Three members move to a StorageClass that provisions nothing. Apply the earlier manifest, which names no class', async () => {
    const { user, east, until, reaches, serves } = await sites({ replicas: 3 });
    const claims = () => east.model.objects(PersistentVolumeClaim);
    const broken: SimulatedClass = {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'broken' },
      parameters: { quota: '1Mi' },
    };
    await east.client.create(StorageClass, broken);
    await user.edit(east, (spec) => ({ ...spec, storage: { size: '1Gi', storageClassName: 'broken' } }));
    await until(() => claims().some(({ status }) => status?.phase === 'Pending'));
    await user.edit(east, (spec) => ({ ...spec, storage: { size: '1Gi' } }));
    await reaches(east, 'AsSpecified', 'VolumeSized');
    await serves(east);
    expect(claims().map(({ spec }) => spec?.storageClassName)).toEqual(['fixed', 'fixed', 'fixed']);
  });
});
