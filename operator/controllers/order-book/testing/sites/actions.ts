import { backupName, backupReport, bookRequestKeys, leaderReport, standbyKeys, transitionKeys } from '@sluice/contract';
import { type KubeObject, keyOf, Lease, PersistentVolumeClaim, Pod, type Resource } from '@sluice/runtime';
import { awaitedHistory } from '../../lifecycle/records.ts';
import type { Outage } from './host.ts';
import type { Site } from './site.ts';
import { BALANCES, SYMBOLS, type User } from './user.ts';

/** Something that the user does or that happens to a site. `amount`, from 0 to 1, selects a variant. */
type Action = (user: User, site: Site, amount: number) => Promise<unknown>;

function choose<T>(from: readonly T[], amount: number): T | undefined {
  return from[Math.min(from.length - 1, Math.floor(amount * from.length))];
}

async function remove(site: Site, resource: Resource, object: KubeObject | undefined): Promise<void> {
  if (object === undefined || site.model.peek(resource, keyOf(object)) === undefined) return;
  await site.userClient.delete(resource, keyOf(object), { preconditions: { uid: object.metadata.uid ?? '' } });
}

// Without its resource and its volumes, an order book is gone, and the same manifest creates a new one. The user and the
// faults therefore never destroy both. The operator gets no such protection.

/** Whether the manifest or one of `claims` shows that the order book has existed before. */
function hasTrace({ book, kubelet }: Site, claims: readonly PersistentVolumeClaim[]): boolean {
  const kept = claims.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const hasData = kept.some(({ metadata }) => (kubelet.volumes.get(metadata.uid ?? '')?.length ?? 0) > 0);
  return (
    hasData ||
    awaitedHistory({ claims: kept, statefulSet: undefined }) !== undefined ||
    book?.spec.bootstrap !== undefined
  );
}

/** Whether the resource knows nothing about its volumes yet, as just after it was applied again. */
function isUninformed({ book, model, key }: Site): boolean {
  const { sequence, recovery, transition, phase } = book?.status ?? {};
  const hasReport = leaderReport.has(model.peek(Lease, { ...key, name: `${key.name}-leader` }), 'sequence');
  return !hasReport && phase !== 'DataLost' && [sequence, recovery, transition].every((fact) => fact === undefined);
}

async function loseVolume(site: Site, claim: KubeObject | undefined): Promise<void> {
  if (claim === undefined) return;
  const others = site.model
    .objects(PersistentVolumeClaim)
    .filter(({ metadata }) => metadata.uid !== claim.metadata.uid);
  if (isUninformed(site) && !hasTrace(site, others)) return;
  site.hasLostVolume = true;
  const pod = claim.metadata.name.replace('data-', '');
  site.kubelet.kill((name) => name === pod);
  site.kubelet.volumes.delete(claim.metadata.uid ?? '');
  await remove(site, PersistentVolumeClaim, claim);
  await remove(site, Pod, site.model.peek(Pod, { ...site.key, name: pod }));
}

const outage =
  (what: Outage): Action =>
  async (_, site, amount) =>
    site.startOutage(what, 1_000 + 150_000 * amount);

const storage =
  (change: object): Action =>
  (user, site) =>
    user.edit(site, (spec) => ({ ...spec, storage: { ...spec.storage, ...change } }));

/** The actions by name. One that does not apply to the state of the site does nothing, so any sequence is valid. */
export const actions = {
  'restore in place': (user, site, amount) => {
    const { firstSequence = 1, lastSequence = 1 } = site.book?.status?.backup ?? {};
    return user.restore(
      site,
      Number(firstSequence) + Math.floor(amount * (Number(lastSequence) - Number(firstSequence))),
    );
  },
  'restore to a mistyped sequence number': (user, site) => user.restore(site, 99_999_999_999_999),
  promote: (user, site) => user.request(site, standbyKeys.promote),
  demote: (user, site) => user.request(site, transitionKeys.demote),
  'switch over': async (user, site) => {
    await user.request(site, transitionKeys.demote);
    await user.world.until(() => site.condition('Ready')?.reason === 'Demoted', 60);
    await user.request(user.world.other(site), standbyKeys.promote);
  },
  'restore in place, and promote meanwhile': async (user, site, amount) => {
    await user.restore(site, Number(site.book?.status?.backup?.lastSequence ?? 1));
    await user.world.until(() => site.book?.status?.phase === 'Closing', 80 * amount);
    await user.request(user.world.other(site), standbyKeys.promote);
  },
  'demote, and withdraw it': async (user, site, amount) => {
    await user.request(site, transitionKeys.demote);
    await user.world.until(() => false, 20 * amount);
    await user.annotate(site, { [transitionKeys.demote]: null });
  },
  'mistype the version': (user, site) => user.edit(site, (spec) => ({ ...spec, version: '9.9.9' })),
  'withdraw all requests': (user, site) =>
    user.annotate(site, { [transitionKeys.restore]: null, [transitionKeys.demote]: null, [standbyKeys.promote]: null }),
  hibernate: (user, site) => user.annotate(site, { [bookRequestKeys.hibernate]: 'true' }),
  wake: (user, site) => user.annotate(site, { [bookRequestKeys.hibernate]: null }),
  scale: (user, site) => user.edit(site, (spec) => ({ ...spec, replicas: 4 - spec.replicas })),
  'mistype the storage class': storage({ storageClassName: 'typo' }),
  'change the storage class': storage({ storageClassName: 'fixed' }),
  'expand the volumes': storage({ size: '20Gi' }),
  'fill the volumes': async (user, site) => {
    if (user.setup.storageClass === 'rounding' && site === user.world.record.lastWriter) site.usedBytes = 10 * 2 ** 30;
  },
  'mistype the size': storage({ size: '50Ti' }),
  'enable balances': async (user, site) => {
    if (await user.edit(site, (spec) => ({ ...spec, balances: BALANCES }))) user.wantsBalances = true;
  },
  'list a symbol again with another tick': async (user, site, amount) => {
    const kept = SYMBOLS.slice(0, 1);
    const changed = SYMBOLS.slice(1).map((symbol) => ({ ...symbol, tickSize: '0.1' }));
    await user.edit(site, (spec) => ({ ...spec, symbols: kept, delistedSymbols: changed.map(({ name }) => name) }));
    await user.world.until(() => false, 40 * amount);
    await user.edit(site, ({ delistedSymbols: _, ...spec }) => ({ ...spec, symbols: [...kept, ...changed] }));
  },
  'change the backup prefix': async (user, site) => {
    // The simulation has one store, so it cannot follow an accepted change.
    const lease = site.model.peek(Lease, { ...site.key, name: backupName(site.key.name) });
    const s3 = site.book?.spec.backup?.target.s3;
    if (s3 === undefined || backupReport.read(lease).fenceCheck?.hasStandby !== true) return;
    const target = { s3: { ...s3, prefix: 'other' } };
    await user.edit(site, (spec) => ({ ...spec, ...(spec.backup && { backup: { ...spec.backup, target } }) }));
  },
  'expire a fence that the site has seen': async ({ world }, { kubelet }) => {
    const locations = kubelet.members.flatMap(({ volume }) => volume.texts.get('fenced') ?? []);
    for (const location of locations) world.target.objects.delete(`${location.split(' ')[0]}/fenced`);
  },
  'correct the spec': (user, site) => user.correct(site),
  'delete and reapply': async (user, site) => {
    if (site.hasLostVolume && !hasTrace(site, site.model.objects(PersistentVolumeClaim))) return;
    if (await user.remove(site)) await user.reapply(site);
  },
  'create the standby': (user, site) => user.createStandby(site),
  'delete a pod': (_, site, amount) => remove(site, Pod, choose(site.model.objects(Pod), amount)),
  'crash a container': async (_, site, amount) => {
    const pod = choose(site.model.objects(Pod), amount);
    site.kubelet.kill((name) => name === pod?.metadata.name);
  },
  'lose a volume': (_, site, amount) => loseVolume(site, choose(site.model.objects(PersistentVolumeClaim), amount)),
  'lose two volumes': async (_, site) => {
    for (const claim of site.model.objects(PersistentVolumeClaim).slice(0, 2)) await loseVolume(site, claim);
  },
  'lose a Lease': (_, site, amount) => remove(site, Lease, choose(site.model.objects(Lease), amount)),
  'lose the status': async (_, site) => {
    const { status: _status, ...book } = site.book ?? {};
    if (site.book !== undefined) site.replaceBook(book, '/status');
  },
  'cut off the backup target': outage('target'),
  'cut off the API server': outage('api'),
  'stop the broker': async (user, site, amount) => user.setup.publishes && outage('broker')(user, site, amount),
  'stop the operator': outage('operator'),
  'power off': outage('power'),
} satisfies Record<string, Action>;

export type ActionName = keyof typeof actions;
