import { isDeepStrictEqual } from 'node:util';
import { type BackupPlace, isSameLocation, objectStoreUrl } from '@sluice/api';
import { bookRequestKeys, bookRequests, standbyKeys, transitionKeys } from '@sluice/contract';
import { PersistentVolumeClaim, Pod, type Resource } from '@sluice/runtime';
import { backup } from '../plans.ts';
import type { Site } from './site.ts';
import type { User } from './user.ts';
import type { World } from './world.ts';

interface Remedy {
  /** The words of a message that offer the remedy. */
  readonly offer: RegExp;
  /** Whether the remedy makes sense, given the other site. Default: always. */
  readonly suits?: (other: Site, site: Site, world: World) => boolean;
  readonly act: (user: User, site: Site, match: RegExpExecArray) => Promise<unknown>;
}

/** The user acts only on what a message says. A stop whose message offers none of these has no way out. */
const remedies: readonly Remedy[] = [
  { offer: /To discard that data, run "kubectl -n \S+ delete ([^"]+)"/, act: deleteNamedObjects },
  {
    offer: /kubectl sluice book wake/,
    act: (user, site) => user.annotate(site, { [bookRequestKeys.hibernate]: null }),
  },
  {
    offer: /StorageClass \S+ does not exist|SLUICE_(SYMBOL|BALANCES)_CHANGED|spec\.(balances|symbols)|unbound|9\.9\.9/,
    act: correctSpec,
  },
  { offer: /Add the key as a previous encryption key/, act: (user, site) => user.updateKeys(site) },
  {
    offer: /Set spec\.backup\.target back to s3:\/\/(\w+)\/(\w+)/,
    act: (user, site, [, bucket = '', prefix = '']) => {
      const target = { s3: { bucket, prefix, secretName: 'store' } };
      return user.edit(site, (spec) => ({ ...spec, backup: { ...user.backup, target } }));
    },
  },
  {
    offer: /Set spec\.backup\.target back|(restore in place|demotion) needs spec\.backup/,
    act: (user, site) => user.correct(site),
  },
  {
    offer: /remove the annotation that requests the promotion|The promotion was refused/,
    act: (user, site) =>
      user.annotate(site, { [standbyKeys.promote]: null, [bookRequests.keyOf('earlierHistory')]: null }),
  },
  {
    offer: /Choose a target in (?:the restorable range: |one of: .*?\()commands \d+ to (\d+)/,
    suits: (_, site) => site.book?.status?.recovery?.phase === 'Failed' && site.book.status.transition !== undefined,
    act: retarget,
  },
  // An undo is refused until the members have a quorum again.
  {
    offer: /Nothing was changed\..* (\S+accept-data-loss)=(\S+)/,
    suits: (other, site) => hasNoData(other) && offersUndo(site),
    act: acceptLoss,
  },
  { offer: /Promote the standby now|To continue as a standby/, suits: isPromotable, act: promoteOther },
  {
    offer: /[Rr]emove (the|one of the) annotation/,
    act: (user, site) => user.annotate(site, { [transitionKeys.restore]: null, [transitionKeys.demote]: null }),
  },
  { offer: /To follow it as a standby/, suits: isServing, act: (user, site) => user.chooseHistory(site, 'standby') },
  {
    offer: /To continue it here/,
    suits: (other, site) => hasNoData(other) || ((offersUndo(other) || isUndecided(other)) && !hasNoData(site)),
    act: takeOver,
  },
  {
    offer: /If it was not, delete the standby/,
    suits: (other, site, { record }) => hasNoData(other) && !record.isReplaced(site) && record.lastWriter === site,
    act: resumeWithoutStandby,
  },
  { offer: /which has no backups there/, suits: isPromotable, act: promoteOther },
  { offer: /which has no backups there/, suits: hasBackups, act: recreateAsStandby },
  {
    offer: /which has no backups there/,
    suits: (other) => hasNoData(other) || offersUndo(other) || other.condition('Ready')?.reason === 'StandbyFails',
    act: (user, site) => user.chooseHistory(site, 'new'),
  },
  {
    offer: /If the backup target was changed, set it back/,
    suits: (_, site) => hasMoved(site),
    act: (user, site) => user.correct(site),
  },
  { offer: /If the primary is stopped for good/, suits: hasNoData, act: promoteUnconfirmed },
  { offer: /set the annotation \S+remove-fence=/, suits: hasNoData, act: undoPromotion },
  // A third site has fenced both, and is gone. The user keeps the one that has served last.
  {
    offer: /set the annotation \S+remove-fence=/,
    suits: (other, site, { record }) => record.lastWriter === site && offersUndo(other),
    act: undoPromotion,
  },
  { offer: /To undo the promotion.* --to-sequence (\d+)/, suits: hasNoData, act: restoreUndone },
  { offer: /recreate it as a standby|To continue as a standby/, suits: needsRecreation, act: recreateAsStandby },
  // A standby needs a primary with backups.
  {
    offer: /as a standby|which has no backups there/,
    suits: ({ book }) => book !== undefined && book.spec.backup === undefined,
    act: (user, site) => user.correct(user.world.other(site)),
  },
  { offer: /kubectl sluice book demote/, act: (user, site) => user.request(site, transitionKeys.demote) },
  {
    offer: /If the primary is lost, run: kubectl sluice book promote/,
    suits: isGone,
    act: (user, site) => user.request(site, standbyKeys.promote),
  },
  { offer: /apply its manifest again to choose a history/, act: startEmpty },
  { offer: /apply it without spec\.bootstrap/, act: reapplyWithoutBootstrap },
  { offer: /remove spec\.bootstrap/, act: (user, site) => user.edit(site, ({ bootstrap: _, ...spec }) => spec) },
  {
    offer: /Increase spec\.storage\.size/,
    act: (user, site) => user.edit(site, (spec) => ({ ...spec, storage: { ...spec.storage, size: '20Gi' } })),
  },
  { offer: /--in-place --to-sequence (\d+)"/, act: (user, site, [, last]) => user.restore(site, Number(last)) },
  // This site has fenced the other and then lost its promotion. The other's message offers to undo that, which loses nothing.
  {
    offer: /it was waiting for the data/,
    suits: offersUndo,
    act: (user, site) => undoPromotion(user, user.world.other(site)),
  },
  {
    offer: /has closed ([^/]+)\/[^/]+\/(\S+) in .* restore a new order book from the closed history/,
    suits: isGone,
    act: (user, site, [, namespace = '', uid = '']) => user.restoreAsNewBook(site, { namespace, uid }),
  },
  {
    offer: /complete its promotion\. If the promoted order book no longer exists/,
    suits: (other, site, { record: { lineages } }) =>
      isServing(other) &&
      (other.book?.status?.recovery === undefined || lineages.ofSite(other) !== lineages.ofSite(site)),
    act: undoPromotion,
  },
  { offer: /Set spec\.bootstrap\.recovery to that history/, suits: hasBackups, act: recreateAsStandby },
  {
    offer: /continued by ([^/]+)\/[^/]+\/(\S+), .* Set spec\.bootstrap\.recovery to/,
    suits: hasNoData,
    act: restoreLater,
  },
  {
    offer: /it still has the data/,
    suits: (other, site) => hasNoData(other) && !hasNoData(site),
    act: reapplyWithoutBootstrap,
  },
  { offer: /only an empty order book can start/, suits: hasNoData, act: startEmpty },
  { offer: /only an empty order book can start/, suits: isServing, act: recreateAsStandby },
  { offer: /which has no backups there/, suits: isUndecided, act: (user, site) => user.chooseHistory(site, 'new') },
  { offer: /(\S+accept-data-loss)=(\S+)/, act: acceptLoss },
  {
    offer: /The backups reach command .* uid: ([\w-]+)\}/,
    act: (user, site, [, uid = '']) => user.restoreAsNewBook(site, { namespace: site.key.namespace, uid }),
  },
];

function isPromotable(site: Site): boolean {
  return ['Standby', 'StandbyStale'].includes(site.condition('Ready')?.reason ?? '');
}

function isServing(site: Site): boolean {
  return site.condition('Ready')?.status === 'True';
}

/** Whether the site has no data, and is not about to restore any. */
function isGone(site: Site): boolean {
  return (
    hasNoData(site) &&
    (site.book?.spec.bootstrap === undefined || site.book.spec.bootstrap.recovery.standby === true) &&
    site.book?.status?.transition?.type !== 'Restore'
  );
}

function hasMoved({ book }: Site): boolean {
  return book?.spec.backup === undefined || !isSameLocation(backup.target, book.spec.backup.target);
}

/** An unconfirmed standby that follows the right history in the right target must become healthy by itself. */
function needsRecreation(primary: Site, site: Site): boolean {
  const target = primary.book?.spec.backup?.target;
  if (!hasBackups(primary) || target === undefined) return false;
  if (site.condition('Ready')?.reason !== 'StandbyUnconfirmed') return true;
  const isSameHistory = site.book?.status?.recovery?.uid === primary.book?.status?.backup?.uid;
  return !isSameHistory || !isSameLocation(target, followedTarget(site));
}

function followedTarget({ book }: Site): BackupPlace['target'] | undefined {
  return book?.status?.transition === undefined ? book?.spec.bootstrap?.recovery.target : book.spec.backup?.target;
}

function offersUndo(site: Site): boolean {
  return site.condition('Ready')?.message.match(/remove-fence=|To undo the promotion/) != null;
}

function hasBackups(site: Site): boolean {
  return site.book?.status?.backup !== undefined && !site.condition('BackedUp')?.message.includes('FENCED');
}

function hasNoData(site: Site): boolean {
  const { phase } = site.book?.status ?? {};
  const isEmpty = [...site.kubelet.volumes.values()].every(({ length, restored }) => length === 0 && !restored);
  const isAboutToHaveData = phase === 'Promoting' && site.condition('Ready')?.reason !== 'StandbyFails';
  return phase === undefined || (isEmpty && !isAboutToHaveData && site.book?.status?.backup === undefined);
}

function isUndecided(site: Site): boolean {
  return site.condition('Ready')?.reason === 'EarlierHistory';
}

async function correctSpec(user: User, site: Site, { input: message }: RegExpExecArray): Promise<void> {
  const [, name, tickSize = ''] = /Symbol (\S+) has tickSize (\S+) and/.exec(message) ?? [];
  user.symbols = user.symbols.map((symbol) => (symbol.name === name ? { ...symbol, tickSize } : symbol));
  await user.correct(site);
  const wasRefused = !isDeepStrictEqual(site.book?.spec.symbols.map(tickOf), user.symbols.map(tickOf));
  if (wasRefused && message.includes('the spec cannot be corrected')) await recreateAsStandby(user, site);
}

function tickOf({ tickSize }: { readonly tickSize: string }): string {
  return tickSize;
}

/** The message says that this stops only a writer that still backs up to the same target, so the user deletes any other. */
async function takeOver(user: User, site: Site): Promise<void> {
  const other = user.world.other(site);
  const hasLeft = objectStoreUrl(other.book?.spec.backup?.target) !== objectStoreUrl(site.book?.spec.backup?.target);
  if (!hasLeft || (await user.remove(other, { withVolumes: true }))) await user.chooseHistory(site, 'restore');
}

async function undoPromotion(user: User, site: Site): Promise<void> {
  const { world } = user;
  if (!(await user.remove(world.other(site), { withVolumes: true }))) return;
  const messages = ['Transitioning', 'Ready'].map((type) => site.condition(type)?.message);
  const [, key, id = ''] = /(\S+remove-fence)=(\w+)/.exec(messages.join(' ')) ?? [];
  if (key !== undefined) await user.annotate(site, { [key]: id });
  world.record.undidPromotion(site);
}

async function restoreUndone(user: User, site: Site, [, last]: RegExpExecArray): Promise<void> {
  if (!(await user.remove(user.world.other(site), { withVolumes: true }))) return;
  user.world.record.undidPromotion(site);
  await user.restore(site, Number(last), { force: true });
}

async function resumeWithoutStandby(user: User, site: Site): Promise<void> {
  if (!(await user.remove(user.world.other(site), { withVolumes: true }))) return;
  user.world.record.undidPromotion(site);
  await user.chooseHistory(site, 'new');
}

/** The user leaves a promotion of the third site alone, and deletes the primary first, so no second writer is excused. */
async function promoteUnconfirmed(user: User, site: Site): Promise<void> {
  if (user.world.spare?.book?.status?.phase === 'Promoting') return;
  if (!(await user.remove(user.world.other(site), { withVolumes: true }))) return;
  await user.forcePromotion(site);
}

async function deleteNamedObjects(_: User, site: Site, [, objects = '']: RegExpExecArray): Promise<void> {
  for (const [kind, name = ''] of objects.split(' ').map((object) => object.split('/'))) {
    const resource: Resource = kind === 'pvc' ? PersistentVolumeClaim : Pod;
    const key = { ...site.key, name };
    const uid = site.model.peek(resource, key)?.metadata.uid;
    if (uid !== undefined) await site.userClient.delete(resource, key, { preconditions: { uid } });
  }
}

async function startEmpty(user: User, site: Site): Promise<void> {
  if (await user.remove(site, { withVolumes: true })) await user.reapply(site, ({ bootstrap: _, ...spec }) => spec);
}

function retarget(user: User, site: Site, [, toSequence]: RegExpExecArray): Promise<void> {
  const [offered = '{}'] = /\{.*\}/.exec(site.condition('Transitioning')?.message ?? '') ?? [];
  return user.annotate(site, { [transitionKeys.restore]: JSON.stringify({ ...JSON.parse(offered), toSequence }) });
}

async function restoreLater(user: User, site: Site, [, namespace = '', uid = '']: RegExpExecArray): Promise<void> {
  if (site.book?.spec.bootstrap === undefined) return;
  const { toSequence: _, ...recovery } = site.book.spec.bootstrap.recovery;
  await user.edit(site, (spec) => ({ ...spec, bootstrap: { recovery: { ...recovery, namespace, uid } } }));
}

function promoteOther(user: User, site: Site): Promise<void> {
  return user.request(user.world.other(site), standbyKeys.promote);
}

async function recreateAsStandby(user: User, site: Site): Promise<void> {
  if (await user.remove(site, { withVolumes: true })) await user.createStandby(site);
}

async function reapplyWithoutBootstrap(user: User, site: Site): Promise<void> {
  if (await user.remove(site)) await user.reapply(site, ({ bootstrap: _, ...spec }) => spec);
}

function acceptLoss(user: User, site: Site, [, key = '', incident = '']: RegExpExecArray): Promise<void> {
  user.world.record.acceptedLoss(site);
  return user.annotate(site, { [key]: incident });
}

/** Follows the first remedy that the conditions of the site's OrderBook offer. Resolves to whether there was one. */
export async function followRemedy(user: User, site: Site): Promise<boolean> {
  const { world } = user;
  for (const type of ['Transitioning', 'Ready', 'VolumeSized']) {
    const message = site.condition(type)?.message ?? '';
    for (const { offer, suits = () => true, act } of remedies) {
      const match = offer.exec(message);
      if (match === null || !suits(world.other(site), site, world)) continue;
      world.record.note(`the user follows "${match[0]}" at ${site.name}`);
      await act(user, site, match);
      return true;
    }
  }
  return false;
}
