import { bookRequestKeys, bookRequests, standbyKeys, transitionKeys } from '@sluice/contract';
import { PersistentVolumeClaim } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import type { SimulatedClass } from '../../testing/cluster/volumes.ts';
import { StorageClass } from '../observe.ts';
import { followRemedy } from '../testing/sites/remedies.ts';
import { startSites } from '../testing/sites/scenario.ts';
import type { Site } from '../testing/sites/site.ts';
import type { Setup } from '../testing/sites/user.ts';

// Every request of a user is carried out, or answered in the status with a remedy that works.

describe('stops and remedies', () => {
  test('Three members move to a StorageClass that provisions nothing. Apply the earlier manifest, which names no class', async () => {
    const { user, east, until, reaches, serves } = await startSites({ replicas: 3 });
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

  test('A restore in place fails. Correct the target in its annotation', async () => {
    const { user, world, east, until, serves, wait } = await startSites({ operatorDelayMs: 2_000 });
    await wait(40);
    const last = Number(east.book?.status?.backup?.lastSequence);
    const toSequence = String(last - 1);
    await user.restore(east, last);
    await until(() => east.book?.status?.phase === 'DeletingVolumes');
    world.target.refuse();
    await until(() => east.book?.status?.recovery?.phase === 'Failed');
    const annotate = (request: object) => user.annotate(east, { [transitionKeys.restore]: JSON.stringify(request) });
    await annotate({ replaces: east.book?.metadata.uid, toSequence });
    await wait(10);
    expect(east.condition('RequestUnfulfilled')?.message).toContain('its target was changed');
    const [offered = ''] = /\{.*\}/.exec(east.condition('Transitioning')?.message ?? '') ?? [];
    expect(offered).toContain(`"replaces":"${east.book?.metadata.uid}-2"`);
    await annotate({ ...JSON.parse(offered), toSequence });
    await until(() => east.book?.status?.transition?.source?.toSequence === toSequence);
    await wait(10);
    world.target.heal();
    await serves(east);
    expect(east.book?.status?.recovery).toMatchObject({ phase: 'Completed', sequence: toSequence });
  });

  test('Demote a book that no standby follows', async () => {
    const { user, east, west, record, act, reaches, wait } = await startSites();
    await act(east, 'demote');
    await wait(30);
    expect(east.condition('Transitioning')?.reason).toBe('DemotionRefused');
    expect([east.book?.status?.phase, record.isServing(east)]).toEqual(['Serving', true]);
    await user.createStandby(west);
    await reaches(east, 'Demoted');
    expect(east.condition('Ready')?.message).toContain('Promote the standby now');
  });

  test('Hibernate a book that is QuorumLost', async () => {
    const { user, east, act, until, reaches } = await startSites({ replicas: 3 });
    await act(east, 'lose two volumes');
    await reaches(east, 'QuorumLost');
    await act(east, 'hibernate');
    await reaches(east, 'RequestDeferred', 'RequestUnfulfilled');
    expect(east.condition('RequestUnfulfilled')?.message).toContain('recovered from QuorumLost');
    await until(() => east.condition('Ready')?.message.includes('accept-data-loss') === true);
    expect(await followRemedy(user, east)).toBe(true);
    await reaches(east, 'Hibernated');
    expect(east.condition('RequestUnfulfilled')).toBeUndefined();
  });
});

describe('requests without effect', () => {
  const accept = bookRequests.keyOf('acceptDataLoss');
  const confirm = bookRequests.keyOf('confirmRestore');

  async function answering(setup: Partial<Setup> = {}) {
    const started = await startSites(setup);
    /** Sets the annotation for a few seconds, and returns the message that it causes. */
    async function answerTo(site: Site, key: string, value: string) {
      await started.user.annotate(site, { [key]: value });
      await started.wait(3);
      const message = site.condition('RequestUnfulfilled')?.message;
      await started.user.annotate(site, { [key]: null });
      return message;
    }
    return { ...started, answerTo };
  }

  test('on a primary', async () => {
    const { east, answerTo } = await answering();
    expect(await answerTo(east, bookRequestKeys.hibernate, 'yes')).toContain('neither "true" nor "false"');
    expect(await answerTo(east, bookRequestKeys.hibernate, 'false')).toBeUndefined();
    expect(await answerTo(east, bookRequestKeys.wake, 'now')).toContain('not an RFC 3339 time');
    expect(await answerTo(east, standbyKeys.promote, east.book?.metadata.uid ?? '')).toContain('not a standby');
    expect(await answerTo(east, accept, '1-5')).toContain('no data loss awaits');
    expect(await answerTo(east, confirm, '1-5-0badcafe')).toContain('no restored volumes await');
    expect(await answerTo(east, transitionKeys.demote, 'true')).toBeUndefined();
  });

  test('on a book that has lost data', async () => {
    const { east, act, reaches, answerTo } = await answering();
    await act(east, 'lose a volume');
    await reaches(east, 'DataLost');
    expect(await answerTo(east, accept, '1-999')).toContain('does not name a data loss');
  });

  test('on a hibernated book, and with a rejected spec', async () => {
    const { world, east, act, reaches, serves, wait, answerTo } = await answering();
    const wake = () => answerTo(east, bookRequestKeys.wake, new Date(world.clock.now()).toISOString());
    await act(east, 'mistype the version');
    await act(east, 'hibernate');
    await reaches(east, 'RequestDeferred', 'RequestUnfulfilled');
    expect(east.condition('Hibernated')).toBeUndefined();
    await act(east, 'correct the spec');
    await reaches(east, 'Hibernated');
    await wait(5);
    expect(await wake()).toContain('sluice.dev/hibernate is "true"');
    await act(east, 'mistype the version');
    await act(east, 'wake');
    expect(await wake()).toContain('when the spec is accepted');
    await act(east, 'correct the spec');
    await serves(east);
  });

  test('on a former primary, while the requests of both switchovers are not reported', async () => {
    const { user, east, west, act, reaches, serves, answerTo } = await answering();
    const uid = east.book?.metadata.uid ?? '';
    await user.createStandby(west);
    await reaches(west, 'Standby');
    await act(east, 'switch over');
    await serves(west);
    await reaches(east, 'Standby');
    expect([east, west].map((site) => site.condition('RequestUnfulfilled'))).toEqual([undefined, undefined]);
    expect(await answerTo(east, standbyKeys.promote, uid)).toContain(`set it to ${uid}-2`);
    expect(await answerTo(east, transitionKeys.demote, `${uid}-2`)).toContain('when this standby is promoted');
    expect(await answerTo(east, transitionKeys.restore, 'yesterday')).toContain('must be JSON');
    expect(await answerTo(east, bookRequestKeys.hibernate, 'true')).toContain('a standby cannot hibernate');
    await reaches(east, 'Standby');
    await act(west, 'switch over');
    await serves(east);
    expect(east.condition('RequestUnfulfilled')).toBeUndefined();
  });
});
