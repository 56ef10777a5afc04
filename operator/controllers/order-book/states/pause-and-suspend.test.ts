import { bookRequestKeys, RESTARTED_ANNOTATION } from '@sluice/contract';
import { PersistentVolumeClaim, Pod } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { startSites } from '../testing/sites/scenario.ts';
import type { Site } from '../testing/sites/site.ts';
import { User } from '../testing/sites/user.ts';
import { World } from '../testing/sites/world.ts';

/** Identifies the members' pods and volumes. The backup pod follows the spec during a pause. */
const uidsIn = ({ model }: Site) =>
  [...model.objects(Pod), ...model.objects(PersistentVolumeClaim)]
    .filter(({ metadata }) => !metadata.name.includes('-backup-'))
    .map(({ metadata }) => metadata.uid)
    .sort();

describe('spec.paused', () => {
  test('keeps pods and volumes, replaces a lost pod, and lets the rollout continue when it is removed', async () => {
    const { user, east, record, until, reaches, serves, wait } = await startSites({
      replicas: 3,
      storageClass: 'offline',
    });
    const before = uidsIn(east);
    const pod = { annotations: { [RESTARTED_ANNOTATION]: 'now' } };
    const storage = { size: '1Gi', storageClassName: 'fixed' };
    await user.edit(east, (spec) => ({ ...spec, paused: true, pod, storage }));
    await reaches(east, 'Paused');
    await wait(60);
    expect(uidsIn(east)).toEqual(before);
    expect(east.condition('Ready')?.message).toContain('kubectl sluice rollout resume ob/');

    const leader = { ...east.key, name: east.book?.status?.leader ?? '' };
    const uid = (await east.client.get(Pod, leader))?.metadata.uid ?? '';
    await east.client.delete(Pod, leader, { preconditions: { uid } });
    await wait(30);
    await until(() => record.isServing(east) && east.book?.status?.readyReplicas === 3);

    await user.edit(east, (spec) => ({ ...spec, paused: false }));
    await reaches(east, 'AsSpecified', 'VolumeSized');
    await serves(east);
    expect(uidsIn(east).filter((one) => before.includes(one))).toEqual([]);
  });
});

describe('hibernation of a new book', () => {
  async function newBook() {
    const setup = { replicas: 1, storageClass: 'fixed', publishes: false };
    const world = new World({});
    const { east, record } = world;
    const user = new User(world, setup);
    await user.createPrimary(east);
    const reaches = async (reason: string) => {
      const isReached = await world.until(() => east.condition('Ready')?.reason === reason, 200);
      expect([isReached, record.failure], record.trace.join('\n')).toEqual([true, undefined]);
    };
    return { world, east, user, reaches };
  }

  test('spec.suspend is Ready without a pod, and the book starts when it is removed', async () => {
    const { world, east, user, reaches } = await newBook();
    await user.edit(east, (spec) => ({ ...spec, suspend: true }));
    await reaches('Suspended');
    await world.until(() => false, 30);
    expect(east.condition('Ready')?.status).toBe('True');
    expect(east.model.objects(Pod)).toEqual([]);
    await user.edit(east, (spec) => ({ ...spec, suspend: false }));
    await reaches('LeaderServes');
  });

  test('a book that is created as suspended continues its retained volumes', async () => {
    const { user, east, until, reaches, serves } = await startSites({ replicas: 3 });
    await user.remove(east);
    await until(() => east.model.objects(Pod).length === 0);
    await user.reapply(east, (spec) => ({ ...spec, suspend: true }));
    await reaches(east, 'Suspended');
    await user.edit(east, (spec) => ({ ...spec, suspend: false }));
    await serves(east);
  });

  test('waits for the first backups, so they are not behind', async () => {
    const { world, east, user, reaches } = await newBook();
    await user.annotate(east, { [bookRequestKeys.hibernate]: 'true' });
    await reaches('Hibernated');
    await world.until(() => false, 30);
    expect(east.model.objects(Pod)).toEqual([]);
    expect(east.condition('BackedUp')).toMatchObject({ status: 'True' });
  });
});

test('a book with three members continues the retained volume of a single one', async () => {
  const { user, east, until, serves } = await startSites();
  await user.remove(east);
  await until(() => east.model.objects(Pod).length === 0);
  await user.reapply(east, (spec) => ({ ...spec, replicas: 3 }));
  await serves(east);
  expect(east.book?.status?.readyReplicas).toBe(3);
});
