import type { OrderBookSpec } from '@sluice/api';
import { currentHistory } from '@sluice/contract';
import { describe, expect, test } from 'vitest';
import { backup } from '../testing/plans.ts';
import { startSites } from '../testing/sites/scenario.ts';
import type { Site } from '../testing/sites/site.ts';

const KEY = 'sluice.dev/earlier-history';

/** Returns the annotation of one of the commands in the Ready condition. */
function offered(site: Site, action: string) {
  const [, value] = new RegExp(`${KEY}=(${action}/\\S+)`).exec(site.condition('Ready')?.message ?? '') ?? [];
  expect(value, site.condition('Ready')?.message).toBeDefined();
  return { [KEY]: value ?? '' };
}

const sequenceAt = (site: Site) => site.kubelet.members[0]?.volume.log?.exchange.sequence;

describe('the cluster is lost, the standby is promoted, and Git applies the old manifest again', () => {
  async function rebuild(replicas = 1) {
    const sites = await startSites({ replicas });
    const { user, east, west, promote, until, reaches, serves, createStandby } = sites;
    await createStandby();
    await user.remove(east, { withVolumes: true });
    await promote(west);
    await serves(west);
    await until(() => west.book?.status?.backup !== undefined);
    await user.reapply(east);
    await reaches(east, 'EarlierHistory');
    return sites;
  }

  test('it accepts no order, also after a restart, and can become a standby of the promoted book', async () => {
    const { user, east, west, reaches, wait } = await rebuild(3);
    east.startOutage('power', 10_000);
    await wait(120);
    expect([sequenceAt(east), east.condition('Stalled')?.reason]).toEqual([0, 'EarlierHistory']);
    await user.annotate(east, offered(east, 'standby'));
    await reaches(east, 'Standby');
    expect(east.book?.status?.recovery?.uid).toBe(west.book?.metadata.uid);
  });

  test('a restore takes over the newest history once that is lost, and fences its writer', async () => {
    const { user, east, west, offersRestore, reaches, serves } = await rebuild();
    west.startOutage('power', 150_000);
    await offersRestore(east);
    await user.annotate(east, offered(east, 'restore'));
    await serves(east);
    await reaches(west, 'Fenced');
    expect(sequenceAt(east)).toBeGreaterThan(2e10);
  });

  test('a choice that names another history is reported, and changes nothing', async () => {
    const { user, east, reaches, wait } = await rebuild();
    await user.annotate(east, { [KEY]: 'new/another' });
    await reaches(east, 'RequestIgnored', 'RequestUnfulfilled');
    await wait(60);
    expect(sequenceAt(east)).toBe(0);
  });
});

describe('an order book is deleted with its volumes on purpose, and applied again', () => {
  test.for(['offered', 'always'])('it starts a new history with the %s annotation', async (kind) => {
    const { user, east, record, reaches, serves } = await startSites();
    await user.remove(east, { withVolumes: true });
    await user.reapply(east);
    await reaches(east, 'EarlierHistory');
    record.requestedNewHistory(east);
    await user.annotate(east, kind === 'always' ? { [KEY]: 'new/always' } : offered(east, 'new'));
    await serves(east);
    expect(sequenceAt(east)).toBeLessThan(10);
  });

  test('it waits while the backup target is unreachable', async () => {
    const { user, east, reaches, wait } = await startSites();
    await user.remove(east, { withVolumes: true });
    east.startOutage('target', 150_000);
    await user.reapply(east);
    await wait(140);
    expect(east.condition('Ready')?.message).toContain('its name has no earlier history');
    await reaches(east, 'EarlierHistory');
    expect(sequenceAt(east)).toBe(0);
  });

  test('it finds backups that an earlier release wrote without a record', async () => {
    const { user, world, east, reaches, serves } = await startSites();
    const uid = currentHistory(east.book ?? { metadata: {} });
    await user.remove(east, { withVolumes: true });
    world.target.erase(world.target.records);
    await user.reapply(east);
    await reaches(east, 'EarlierHistory');
    expect(east.condition('Ready')?.message).toContain('restore that history with spec.bootstrap.recovery');
    await user.restoreAsNewBook(east, { uid });
    await reaches(east, 'EarlierHistory');
    await user.chooseHistory(east, 'new');
    await serves(east);
    expect(sequenceAt(east)).toBeGreaterThan(1e10);
  });
});

test('spec.bootstrap stays in the manifest, and the restored book is lost and applied again', async () => {
  const { user, east, record, until, reaches, serves, wait } = await startSites();
  const uid = currentHistory(east.book ?? { metadata: {} });
  const { target, encryption } = backup;
  const bootstrap = { recovery: { orderBookName: 'spot', uid, target, encryption } };
  await user.remove(east, { withVolumes: true });
  await user.reapply(east, (spec) => ({ ...spec, bootstrap }) as OrderBookSpec);
  await serves(east);
  await until(() => east.book?.status?.backup !== undefined);
  await wait(60);
  const restoredUid = east.book?.metadata.uid;
  await user.remove(east, { withVolumes: true });
  await user.reapply(east);
  await reaches(east, 'EarlierHistory');
  await user.edit(east, ({ bootstrap: _, ...spec }) => spec);
  east.startOutage('power', 10_000);
  await wait(100);
  expect(record.isServing(east)).toBe(false);
  await user.annotate(east, offered(east, 'restore'));
  await serves(east);
  expect(east.book?.status?.recovery?.uid).toBe(restoredUid);
});

test.for([1, 3])(
  'spec.bootstrap is removed after the restore, before any of %i members has started',
  async (replicas) => {
    const { user, east, record, until, reaches, wait, createStandby } = await startSites({ replicas });
    await createStandby();
    await user.restoreAsNewBook(east, {});
    await until(() => [...east.kubelet.volumes.values()].some(({ restored }) => restored !== undefined));
    await user.remove(east);
    await user.reapply(east, ({ bootstrap: _, ...spec }) => spec);
    await reaches(east, 'EarlierHistory');
    await wait(60);
    expect(record.isServing(east)).toBe(false);
  },
);

describe('the primary is down from before a promotion until a bucket rule has expired', () => {
  async function returnAfter(isExpired: (name: string) => boolean) {
    const sites = await startSites();
    const { world, east, west, promote, serves, createStandby } = sites;
    await createStandby();
    east.startOutage('power', 150_000);
    await promote(west);
    await serves(west);
    // A running successor would write the fence again.
    west.startOutage('target', 600_000);
    for (const name of world.target.names('east/').filter(isExpired)) world.target.objects.delete(name);
    return sites;
  }

  test('its history: the record fences it', async () => {
    const { east, record, reaches } = await returnAfter((name) => !name.includes('ownership-'));
    await reaches(east, 'Fenced');
    expect(record.isServing(east)).toBe(false);
  });

  test('its history and the record: it waits for a decision', async () => {
    const { east, record, reaches } = await returnAfter(() => true);
    await reaches(east, 'HistoryLost');
    expect(record.isServing(east)).toBe(false);
  });
});

test('an undo stops the promoted book if that returns', async () => {
  const { user, east, west, record, promote, reaches, serves, createStandby } = await startSites();
  await createStandby();
  await promote(west);
  await serves(west);
  await reaches(east, 'Fenced');
  west.startOutage('power', 150_000);
  const [, key = '', id = ''] = /(\S+remove-fence)=(\w+)/.exec(east.condition('Ready')?.message ?? '') ?? [];
  await user.annotate(east, { [key]: id });
  await reaches(east, 'FenceMissing');
  record.undidPromotion(east);
  await user.restore(east, sequenceAt(east) ?? 0, { force: true });
  await serves(east);
  await reaches(west, 'Fenced');
  expect(record.isServing(west)).toBe(false);
});

test('a book without a standby keeps serving when its record is lost or damaged, and reports it', async () => {
  const { world, east, until, serves } = await startSites();
  for (const name of world.target.names('ownership-')) world.target.objects.delete(name);
  await until(() => east.condition('BackupsIntact')?.message.includes('had lost the ownership record') === true);
  await world.target.write('east/spot/ownership-0000000099', Buffer.from('<html>'));
  east.startOutage('power', 10_000);
  await until(() => world.target.names('ownership-0000000100').length > 0);
  await serves(east);
});

test('a standby follows a primary that is recreated under another UID', async () => {
  const { east, west, act, until, serves, createStandby } = await startSites();
  await createStandby();
  await act(east, 'delete and reapply');
  await serves(east);
  await until(() => west.book?.status?.recovery?.uid === east.book?.metadata.uid);
  expect(west.condition('Ready')?.reason).toBe('Standby');
});

test('spec.bootstrap names a history that was continued, and the backup prefix is a new one', async () => {
  const { user, east, record, until, offersRestore, serves } = await startSites();
  const { target, encryption } = backup;
  const bootstrap = { recovery: { orderBookName: 'spot', uid: east.book?.metadata.uid, target, encryption } };
  await user.remove(east, { withVolumes: true });
  await user.reapply(east);
  await offersRestore(east);
  await user.annotate(east, offered(east, 'restore'));
  await until(() => east.book?.status?.backup !== undefined);
  await user.remove(east, { withVolumes: true });
  const moved = { ...backup, target: { s3: { ...target.s3, prefix: 'other' } } };
  await user.reapply(east, (spec) => ({ ...spec, bootstrap, backup: moved }) as OrderBookSpec);
  await until(() => east.condition('Ready')?.message.includes('SLUICE_BACKUP_OWNERSHIP') === true);
  expect(east.kubelet.members).toEqual([]);
  record.requestedNewHistory(east);
  await user.annotate(east, offered(east, 'new'));
  await serves(east);
});

test('a rebuild can continue either of two unrelated histories of its name', async () => {
  const { user, east, record, until, reaches } = await startSites();
  const first = east.book?.metadata.uid ?? '';
  await user.remove(east, { withVolumes: true });
  await user.reapply(east);
  await reaches(east, 'EarlierHistory');
  record.requestedNewHistory(east);
  await user.annotate(east, offered(east, 'new'));
  await until(() => east.book?.status?.backup !== undefined);
  await user.remove(east, { withVolumes: true });
  await user.reapply(east);
  await reaches(east, 'EarlierHistory');
  expect(east.condition('Ready')?.message).toContain(`unrelated history: ${first}`);
  await user.annotate(east, { [KEY]: `standby/${first}` });
  await until(() => east.book?.status?.recovery?.uid === first);
});

test('the loss of the only snapshot is repaired and reported', async () => {
  const { world, east, until } = await startSites();
  for (const name of world.target.names('/snapshot-')) world.target.objects.delete(name);
  await until(() => east.condition('BackupsIntact')?.message.includes('the target had lost') === true, 400);
  await until(() => world.target.names('/snapshot-').length > 0);
});
