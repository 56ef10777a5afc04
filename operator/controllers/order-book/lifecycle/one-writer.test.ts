import { podOf } from '@sluice/contract';
import { Pod } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { followRemedy } from '../testing/sites/remedies.ts';
import { startSites } from '../testing/sites/scenario.ts';
import { REPLICA_BUCKET } from '../testing/sites/stores.ts';

// The client's record fails a test if a site accepts an order after the other one was promoted, or repeats an ID.

async function startWithStandby(setup: Parameters<typeof startSites>[0] = {}) {
  const sites = await startSites(setup);
  await sites.createStandby();
  /** Resolves to whether the primary accepts orders without a break for `seconds`. */
  const keepsServing = async (seconds: number) =>
    !(await sites.world.until(() => !sites.record.isServing(sites.east), seconds));
  return { ...sites, keepsServing };
}

describe('a promotion', () => {
  test.for([1, 3])('leaves one writer if the %i members of the primary cannot reach the bucket', async (replicas) => {
    const { east, west, record, act, serves, reaches, wait } = await startWithStandby({ replicas });
    east.startOutage('target', 200_000);
    await act(west, 'promote');
    await serves(west);
    await wait(60);
    expect([east.book?.status?.phase, record.isServing(east)]).toEqual(['CheckingFence', false]);
    await reaches(east, 'Fenced');
  });

  test('is refused while the primary is healthy, names demote, and does not happen in a later outage', async () => {
    const { east, west, record, act, reaches, serves, keepsServing, wait } = await startWithStandby();
    await act(west, 'promote');
    await reaches(west, 'PromotionRefused');
    expect(west.condition('Ready')?.message).toContain('kubectl sluice book demote spot');
    expect(await keepsServing(100)).toBe(true);
    await act(west, 'crash a container');
    east.startOutage('power', 120_000);
    await wait(110);
    expect(record.isServing(west)).toBe(false);
    await serves(east);
    await act(east, 'demote');
    await serves(west);
  });

  test('that is forced stops a healthy primary first', async () => {
    const { east, west, act, serves } = await startWithStandby();
    await act(west, 'force the promotion');
    await serves(west);
    expect(east.condition('Ready')?.reason).toBe('Fenced');
  });

  test('of two standbys at once leaves one writer, which the other then follows', async () => {
    const { user, world, east, west, record, act, reaches, until } = await startWithStandby();
    const north = world.addSpare();
    await user.createStandby(north);
    await reaches(north, 'Standby');
    await act(east, 'lose the power, and promote both standbys', 1);
    await until(() => record.isServing(west) || record.isServing(north));
    const loser = record.isServing(west) ? north : west;
    await reaches(loser, 'AlreadyPromoted');
    await act(loser, 'withdraw all requests');
    await reaches(loser, 'Standby');
  });

  test('of a second standby stays refused if the record that shows the first one is lost', async () => {
    const { user, world, east, west, record, act, promote, reaches, serves, wait } = await startWithStandby();
    const north = world.addSpare();
    await user.createStandby(north);
    await reaches(north, 'Standby');
    east.startOutage('power', 900_000);
    await promote(west);
    await wait(5);
    await promote(north);
    await serves(west);
    await reaches(north, 'AlreadyPromoted');
    west.startOutage('target', 100_000);
    await act(west, 'delete the ownership record');
    await wait(120);
    expect(record.isServing(north)).toBe(false);
  });

  test('does not wait for a primary that failed five minutes ago', async () => {
    const { east, west, record, act, until, wait } = await startWithStandby();
    east.startOutage('power', 900_000);
    await wait(300);
    await act(west, 'promote');
    await until(() => record.isServing(west), 30);
  });

  test('is not held up by a backup pod whose members have lost their data', async () => {
    const { east, west, act, serves, reaches } = await startWithStandby();
    await act(east, 'lose a volume');
    await reaches(east, 'DataLost');
    await act(west, 'promote');
    await serves(west);
  });
});

describe('a primary with a standby', () => {
  test('trades through a five-minute outage of its API server and its operator', async () => {
    const { east, keepsServing } = await startWithStandby({ replicas: 3 });
    east.startOutage('api', 300_000);
    east.startOutage('operator', 300_000);
    expect(await keepsServing(330)).toBe(true);
  });

  test('trades through the eviction of its backup pod', async () => {
    const { east, keepsServing } = await startWithStandby();
    const key = { ...east.key, name: 'spot-backup-0' };
    await east.userClient.delete(Pod, key, { preconditions: { uid: east.model.peek(Pod, key)?.metadata.uid ?? '' } });
    expect(await keepsServing(150)).toBe(true);
  });

  test('trades while one member has not reported its timeout, as during an upgrade', async () => {
    const { user, world, east, west, record, reaches } = await startSites({ replicas: 3 });
    const follower = east.kubelet.members.find(({ leads }) => !leads)?.volume ?? expect.unreachable();
    east.kubelet.conflictingClaim = [...east.kubelet.volumes].find(([, volume]) => volume === follower)?.[0];
    const key = { ...east.key, name: podOf(follower.memberId) };
    await east.userClient.delete(Pod, key, { preconditions: { uid: east.model.peek(Pod, key)?.metadata.uid ?? '' } });
    await user.createStandby(west);
    await reaches(west, 'StandbyUnconfirmed');
    east.startOutage('api', 150_000);
    expect(await world.until(() => !record.isServing(east), 150)).toBe(false);
  });

  test('is not followed by a standby on a replica bucket, which reports that', async () => {
    const { user, world, reaches } = await startWithStandby();
    await user.createStandby(world.addSpare(), REPLICA_BUCKET);
    await reaches(world.addSpare(), 'StandbyUnconfirmed');
  });

  test('gets a new backup pod when the node of that pod is lost', async () => {
    const { east, until } = await startWithStandby();
    const key = { ...east.key, name: 'spot-backup-0' };
    const podUid = () => east.model.peek(Pod, key)?.metadata.uid;
    const before = podUid();
    const conditions = [
      { type: 'Ready', status: 'False' },
      { type: 'ContainersReady', status: 'True' },
    ];
    await east.client.mergePatch(Pod, key, { status: { conditions } }, { subresource: 'status' });
    await until(() => ![before, undefined].includes(podUid()), 10);
  });

  test('trades through the loss of its ownership record, and keeps the standby', async () => {
    const { east, west, act, keepsServing } = await startWithStandby();
    await act(east, 'delete the ownership record');
    expect(await keepsServing(150)).toBe(true);
    expect(west.condition('Ready')?.reason).toBe('Standby');
  });

  test('stops without its bucket, and resumes with the timeout of 0 that its message offers', async () => {
    const { user, east, until, serves, keepsServing } = await startWithStandby();
    east.startOutage('target', 900_000);
    await until(() => east.condition('Ready')?.message.includes('fenceTimeoutSeconds to 0') === true);
    await user.edit(east, (spec) => ({ ...spec, backup: { ...user.backup, fenceTimeoutSeconds: 0 } }));
    await serves(east);
    expect(await keepsServing(150)).toBe(true);
  });

  test('has no timeout an hour after the standby is deleted', async () => {
    const { user, east, west, wait, keepsServing } = await startWithStandby();
    await user.remove(west, { withVolumes: true });
    await wait(3_660);
    east.startOutage('target', 900_000);
    expect(await keepsServing(150)).toBe(true);
  });
});

test.for([{}, { fenceTimeoutSeconds: 60 }])(
  'a book without a standby never stops for its bucket: %o',
  async (setup) => {
    const { world, east, record } = await startSites(setup);
    east.startOutage('target', 900_000);
    expect(await world.until(() => !record.isServing(east), 200)).toBe(false);
  },
);

describe('the manifest of production is applied in a second cluster', () => {
  async function applyAgain() {
    const sites = await startSites({ sharesNamespace: true });
    await sites.user.createPrimary(sites.west);
    await sites.reaches(sites.west, 'EarlierHistory');
    return sites;
  }

  test('the live history is not offered, and the first command creates a standby', async () => {
    const { user, west, reaches } = await applyAgain();
    const message = west.condition('Ready')?.message;
    expect(message).not.toContain('=restore/');
    const [, key = '', value = ''] = /(\S+earlier-history)=(\S+)/.exec(message ?? '') ?? [];
    await user.annotate(west, { [key]: value });
    await reaches(west, 'Standby');
  });

  test('a request to continue it anyway is refused', async () => {
    const { user, east, west, record, reaches, wait } = await applyAgain();
    await user.annotate(west, { 'sluice.dev/earlier-history': `restore/${east.book?.metadata.uid}` });
    await reaches(west, 'PromotionRefused');
    await wait(100);
    expect(record.isServing(east)).toBe(true);
  });
});

describe('a restore under the same name in a second cluster', () => {
  async function restoreBeside(isRunning: boolean) {
    const sites = await startSites({ sharesNamespace: true });
    const { user, east, west } = sites;
    if (!isRunning) east.startOutage('power', 150_000);
    await user.restoreAsNewBook(west, {}, east);
    return sites;
  }

  test('fences the original, which does not serve when it returns', async () => {
    const { east, west, serves, reaches } = await restoreBeside(false);
    await serves(west);
    await reaches(east, 'Fenced');
  });

  test('waits until a running original has stopped, and then has all of its archived commands', async () => {
    const { east, west, until, serves } = await restoreBeside(true);
    await until(() => west.condition('Ready')?.message.includes('is still being written') === true);
    const archived = Number(east.book?.status?.backup?.lastSequence);
    east.startOutage('power', 900_000);
    await serves(west);
    expect(Number(west.book?.status?.recovery?.sequence)).toBeGreaterThanOrEqual(archived);
  });

  test('does not start from outdated data if the original returns just after the restore', async () => {
    const { east, west, record, until, reaches, wait } = await restoreBeside(false);
    await until(() => west.kubelet.members.length > 0);
    west.startOutage('target', 5_000);
    east.endOutages();
    await reaches(west, 'EarlierHistory');
    east.startOutage('power', 900_000);
    await wait(100);
    expect(record.isServing(west)).toBe(false);
  });
});

describe('stale data', () => {
  test.for([1, 3])('%i volumes from snapshots stop, and are offered the backups that go further', async (replicas) => {
    const { user, east, record, act, until, serves } = await startSites({ replicas });
    await act(east, 'restore the volumes from snapshots');
    await until(() => east.condition('Ready')?.message.includes('=restore/') === true);
    expect(east.condition('Ready')?.message).toContain('its volumes end before their backups do');
    expect(record.isServing(east)).toBe(false);
    expect(await followRemedy(user, east)).toBe(true);
    await serves(east);
  });

  test('an accepted loss of all commands does not start beside the promoted standby', async () => {
    const { user, east, west, act, reaches, serves } = await startWithStandby();
    await act(east, 'restore the volumes from snapshots');
    await reaches(east, 'EarlierHistory');
    await act(east, 'lose a volume');
    await reaches(east, 'DataLost');
    await act(west, 'promote');
    await serves(west);
    expect(await followRemedy(user, east)).toBe(true);
    await reaches(east, 'EarlierHistory');
  });

  test('a recreated book that loses spec.backup before its members report does not escape its standby', async () => {
    const { east, act, createStandby, reaches, record, wait } = await startSites({ operatorDelayMs: 2_000 });
    await createStandby();
    await act(east, 'delete and reapply');
    await wait(2);
    await act(east, 'remove spec.backup');
    await reaches(east, 'CheckingFence');
    await wait(30);
    expect(record.isServing(east)).toBe(false);
  });

  test('a promoted book that has lost its volume and is applied again cannot start empty', async () => {
    const { east, west, act, createStandby, switchOver, reaches, wait } = await startSites();
    await createStandby();
    await switchOver(east);
    await act(west, 'lose a volume');
    await wait(30);
    await act(west, 'delete and reapply');
    await reaches(west, 'DataLost');
    expect(west.condition('Ready')?.message).not.toContain('accept-data-loss');
  });

  test('a rebuilt book that gets spec.backup after its first order stops beside its earlier history', async () => {
    const { user, east, record, act, reaches, serves, wait } = await startSites();
    east.rebuild();
    await user.reapply(east, ({ backup: _, ...spec }) => spec);
    await serves(east);
    await act(east, 'set spec.backup back');
    await reaches(east, 'EarlierHistory');
    await wait(90);
    expect(record.isServing(east)).toBe(false);
    // Its orders are in no backup, so no choice may delete its volumes.
    expect(await user.chooseHistory(east, 'restore')).toBe(false);
    expect(await user.chooseHistory(east, 'new')).toBe(true);
    await serves(east);
  });
});

test('the second of two forced standbys does not replace the first after the record is lost', async () => {
  const { world, east, west, act, createStandby, until, reaches, serves, wait } = await startSites({
    sharesNamespace: true,
  });
  await createStandby();
  await act(east, 'create a second standby');
  const north = world.addSpare();
  await reaches(north, 'Standby');
  await act(east, 'force the promotion of both standbys', 0.2);
  await until(() => west.kubelet.members.length > 0);
  await act(west, 'delete the ownership record');
  await serves(west);
  await wait(120);
  expect(west.condition('Ready')?.reason).toBe('LeaderServes');
  expect(north.book?.status?.phase).toBe('Standby');
});
