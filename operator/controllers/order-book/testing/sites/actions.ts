import { objectStoreUrl } from '@sluice/api';
import { bookRequestKeys, bookRequests, currentHistory, standbyKeys, transitionKeys } from '@sluice/contract';
import { type KubeObject, keyOf, Lease, PersistentVolumeClaim, Pod, type Resource } from '@sluice/runtime';
import { expireOldObjects } from './expiry.ts';
import type { Outage } from './host.ts';
import type { Site } from './site.ts';
import { BUCKET, REPLICA_BUCKET } from './stores.ts';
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

async function loseVolume(site: Site, claim: KubeObject | undefined): Promise<void> {
  if (claim === undefined) return;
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

/** Returns a sequence number within the backups, from the first at 0 to the last at 1. */
function archivedSequence({ book }: Site, amount: number): number {
  const { firstSequence = 1, lastSequence = 1 } = book?.status?.backup ?? {};
  return Number(firstSequence) + Math.floor(amount * (Number(lastSequence) - Number(firstSequence)));
}

/** Whether `backups list` shows the current history of the site in the target of its manifest. */
function isListed({ book, key, world }: Site): boolean {
  const url = objectStoreUrl(book?.spec.backup?.target);
  if (book?.status?.backup === undefined || url === undefined) return false;
  return world.stores.at(url).names(`${key.namespace}/${key.name}/${currentHistory(book)}/snapshot-`).length > 0;
}

/** Taking over an earlier history needs no acknowledgement, so the user must not let its writer leave meanwhile. */
function isBeingTakenOver({ world }: User, site: Site): boolean {
  const other = world.other(site);
  const isChosen = other.book !== undefined && bookRequests.read(other.book).earlierHistory?.action === 'restore';
  return isChosen && other.book?.status?.backup === undefined;
}

async function changePrefix(user: User, site: Site): Promise<boolean> {
  if (isBeingTakenOver(user, site)) return false;
  const target = { s3: { bucket: BUCKET, prefix: 'other', secretName: 'store' } };
  return user.edit(site, (spec) => ({ ...spec, backup: { ...user.backup, ...spec.backup, target } }));
}

/** The manual has the user make sure that a primary is stopped before an unconfirmed standby is forced. */
async function forceIfConfirmed(user: User, site: Site): Promise<void> {
  if (['Standby', 'StandbyStale', 'PromotionRefused'].includes(site.condition('Ready')?.reason ?? ''))
    await user.forcePromotion(site);
}

async function promoteSpare(user: User, isForced: boolean): Promise<void> {
  const { spare } = user.world;
  if (spare !== undefined) await (isForced ? forceIfConfirmed(user, spare) : user.request(spare, standbyKeys.promote));
}

/** Git holds the last manifest of the site, with or without its `spec.bootstrap`. */
function applyOldManifest(user: User, site: Site, amount: number): Promise<void> {
  return amount < 0.75 ? user.reapply(site) : user.reapply(site, ({ bootstrap: _, ...spec }) => spec);
}

/** The actions by name. One that does not apply to the state of the site does nothing, so any sequence is valid. */
export const actions = {
  'restore in place': (user, site, amount) => user.restore(site, archivedSequence(site, amount)),
  'restore to a mistyped sequence number': (user, site) => user.restore(site, 99_999_999_999_999),
  promote: (user, site) => user.request(site, standbyKeys.promote),
  'force the promotion': forceIfConfirmed,
  'cut off the backup target, and promote': async (user, site, amount) => {
    site.startOutage('target', 600_000 * amount);
    await user.request(user.world.other(site), standbyKeys.promote);
  },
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
  'change the backup prefix': (user, site) => changePrefix(user, site),
  'remove spec.backup': async (user, site) =>
    isBeingTakenOver(user, site) || user.edit(site, ({ backup: _, ...spec }) => spec),
  'set spec.backup back': (user, site) => user.edit(site, (spec) => ({ ...spec, backup: user.backup })),
  'retire the standby, and change the backup prefix': async (user, site) => {
    if (site !== user.world.record.lastWriter) return;
    await changePrefix(user, site);
    const offer = () => /(\S+abandon-standby)=(\S+)/.exec(site.condition('Ready')?.message ?? '');
    await user.world.until(() => offer() !== null, 10);
    const [, key, value = ''] = offer() ?? [];
    const standby = user.world.other(site).book;
    const isPromoting = standby !== undefined && bookRequests.read(standby).promote === currentHistory(standby);
    if (key === undefined || isPromoting || user.world.record.isReplaced(site)) return;
    if (user.world.spare?.book !== undefined) return;
    if (await user.remove(user.world.other(site), { withVolumes: true })) await user.annotate(site, { [key]: value });
  },
  // The manual changes the standby first. The user sometimes forgets it.
  'rotate the encryption key': async (user, site, amount) => {
    user.rotations++;
    if (amount < 0.6) await user.updateKeys(user.world.other(site));
    await user.updateKeys(site);
  },
  'expire old objects': async ({ world }) => expireOldObjects(world),
  'delete the ownership record': async ({ world }) => {
    for (const store of world.stores.all) store.erase(store.records);
  },
  'correct the spec': (user, site) => user.correct(site),
  'delete and reapply': async (user, site) => {
    if (await user.remove(site)) await user.reapply(site);
  },
  'delete the resource and the first volume, and reapply it with one member': async (user, site) => {
    if (!(await user.remove(site))) return;
    await loseVolume(site, site.model.peek(PersistentVolumeClaim, { ...site.key, name: 'data-spot-0' }));
    await user.reapply(site, (spec) => ({ ...spec, replicas: 1 }));
  },
  'restore the volumes from snapshots': async (user, site, amount) => {
    const { log } = site.kubelet.members[0]?.volume ?? {};
    const snapshots = site.kubelet.members.map(({ volume }) => ({ volume, texts: [...volume.texts] }));
    if (log === undefined || snapshots.some(({ volume }) => volume.log !== log)) return;
    const { length } = log;
    await user.world.until(() => false, 30 + 60 * amount);
    // Nothing can show that snapshots are outdated unless the backups have gone further.
    const isOutdated = isListed(site) && Number(site.book?.status?.backup?.lastSequence) > log.base + length;
    const hasSameLog = [...snapshots, ...site.kubelet.members].every(({ volume }) => volume.log === log);
    if (!isOutdated || !hasSameLog || !(await user.remove(site))) return;
    await user.world.until(() => site.kubelet.members.length === 0, 20);
    log.truncate(length);
    for (const volume of site.kubelet.volumes.values()) volume.length = Math.min(volume.length, length);
    for (const { volume, texts } of snapshots) {
      volume.texts.clear();
      for (const [name, text] of texts) volume.texts.set(name, text);
    }
    await user.reapply(site);
  },
  'restore to a new book of the same name': async (user, site, amount) => {
    const { record } = user.world;
    if (site !== record.lastWriter || record.isReplaced(site) || !isListed(site)) return;
    await user.restoreAsNewBook(site, amount < 0.7 ? { toSequence: String(archivedSequence(site, amount / 0.7)) } : {});
  },
  'rebuild the cluster': (user, site, amount) => {
    site.rebuild();
    return applyOldManifest(user, site, amount);
  },
  'lose the cluster, promote, and rebuild it': async (user, site, amount) => {
    const { world } = user;
    site.rebuild();
    await user.request(world.other(site), standbyKeys.promote);
    await world.until(() => world.record.isServing(world.other(site)), 100 * amount);
    await applyOldManifest(user, site, amount);
  },
  'rebuild the cluster, and choose a history': async (user, site, amount) => {
    site.rebuild();
    await user.reapply(site, ({ bootstrap: _, ...spec }) => spec);
    await user.world.until(() => site.condition('Ready')?.message.includes('To continue it here') === true, 90);
    // A restore cannot stop a writer that has left the backup target, or is cut off from it and has no lease.
    if (user.world.other(site).isDown('target')) return;
    const other = user.world.other(site).book;
    if (
      other !== undefined &&
      objectStoreUrl(other.spec.backup?.target) !== objectStoreUrl(site.book?.spec.backup?.target)
    )
      return;
    await user.chooseHistory(site, choose(['restore', 'restore', 'standby', 'new'] as const, amount) ?? 'new');
  },
  'create the standby': (user, site) => user.createStandby(site),
  'create the standby on a replica bucket': (user, site) => user.createStandby(site, REPLICA_BUCKET),
  'create a second standby': (user) => user.createStandby(user.world.addSpare()),
  'promote the second standby': (user, _, amount) => promoteSpare(user, amount < 0.5),
  'lose the power, and promote both standbys': async (user, site, amount) => {
    site.startOutage('power', 200_000 * amount);
    await user.request(user.world.other(site), standbyKeys.promote);
    await promoteSpare(user, false);
  },
  'force the promotion of both standbys': async (user, site, amount) => {
    await forceIfConfirmed(user, user.world.other(site));
    await user.world.until(() => false, 100 * amount ** 3);
    await promoteSpare(user, true);
  },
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
