import { OrderBook, objectStoreUrl } from '@sluice/api';
import { transitionKeys } from '@sluice/contract';
import { type KubeObject, Lease, PersistentVolumeClaim } from '@sluice/runtime';
import type { ModelWrite } from '@sluice/runtime/testing';
import type { Trade } from '../../../../../workloads/order-book/exchange/trade.ts';
import { StorageClass } from '../../observe.ts';
import { type Environment, OUTAGES, type Restore } from './host.ts';
import { Lineage, Lineages } from './lineages.ts';
import { OPERATOR } from './operator.ts';
import type { Log, Volume } from './raft.ts';
import type { Site } from './site.ts';
import type { Store } from './stores.ts';

interface World extends Pick<Environment, 'clock' | 'stores'> {
  readonly sites: readonly Site[];
  other(site: Site): Site;
  pairUp(site: Site): void;
}

/** How long the status may lag behind the members. */
const STATUS_DELAY_MS = 30_000;
/** From the probe before an edit of the spec until the operator has passed it on to a running member. */
const PROPAGATION_MS = 6_000;

/** What the record knows about one site. All times are monotonic. */
interface SiteRecord {
  /** When another site was promoted, unless this one has been promoted since. */
  replacedAt?: number | undefined;
  readySince?: number | undefined;
  acceptedAt?: number;
  notedAt?: number;
  /** The last restore at the site. */
  restore?: Restore;
  /** The URL of the store that the backup pod used at the previous probe. */
  lastStore?: string | undefined;
  /** When a probe last saw an OrderBook without `spec.backup`. */
  lackedTargetAt?: number;
  /** The directories of the histories in which the site has accepted orders as the writer since its last promotion. */
  writtenFolders?: Set<string | undefined>;
  brokerDownSince?: number | undefined;
}

/** Judges a run by what the client saw and by what the volumes and the backup target hold, never by the status alone. */
export class ClientRecord {
  /** The first assertion that failed. */
  failure: string | undefined;
  readonly trace: string[] = [];
  /** The phases that occurred, and the changes between them as `from -> to`. */
  readonly reached = new Set<string>();
  /** The site that acknowledged the latest order. */
  lastWriter: Site | undefined;
  readonly lineages: Lineages;
  private readonly world: World;
  private readonly sites = new Map<Site, SiteRecord>();
  /** The last order that each log has acknowledged. */
  private readonly lastAcknowledged = new Map<Log, number>();
  private readonly acceptedLosses = new Set<Site>();
  /** The logs, and the UIDs of the OrderBooks, with which the user has chosen to start a new history. */
  private readonly newHistories = new Set<Log | string | undefined>();

  constructor(world: World) {
    this.world = world;
    this.lineages = new Lineages(world);
  }

  note(text: string): void {
    this.trace.push(`${(this.now / 1_000).toFixed(1).padStart(7)} s  ${text}`);
  }

  fail(message: string): void {
    if (this.failure === undefined) this.note(`FAILED: ${message}`);
    this.failure ??= message;
  }

  /** Whether the site acknowledged the client's latest order. */
  isServing(site: Site): boolean {
    return this.now - (this.of(site).acceptedAt ?? Number.NEGATIVE_INFINITY) <= 2_000;
  }

  backsUp(log: Log, folder: string): void {
    this.lineages.backsUp(log, folder);
  }

  archived(log: Log, sequence: number, store: Store): void {
    this.lineages.ofLog(log)?.wallet.acknowledge(log, sequence, store);
  }

  /** The backup pod of `store` has stopped, and no outage has disturbed that. */
  left(site: Site, store: Store): void {
    if (objectStoreUrl(site.book?.spec.backup?.target) === store.description || site.book === undefined) return;
    this.lineages.ofSite(site)?.wallet.leaves(store);
  }

  acceptedLoss(site: Site): void {
    this.acceptedLosses.add(site);
  }

  /** A new history is unrelated to every earlier one, and issues the same order IDs. */
  requestedNewHistory(site: Site): void {
    this.newHistories.add(site.book?.metadata.uid);
    for (const log of site.kubelet.members.flatMap(({ volume }) => volume.log ?? [])) {
      this.newHistories.add(log);
      this.lineages.forgetLaterBackups(log);
      this.lastAcknowledged.delete(log);
    }
  }

  /** Whether another site was promoted from this one. */
  isReplaced(site: Site): boolean {
    return this.of(site).replacedAt !== undefined;
  }

  startedLog(site: Site, log: Log): void {
    // A site that has restored its successor's history is no longer the replaced book. Both must still not serve at once.
    const writtenFolders = this.othersThan(site).flatMap((other) => [...(this.of(other).writtenFolders ?? [])]);
    if (writtenFolders.some((folder) => folder?.endsWith(`/${log.source}`))) this.of(site).replacedAt = undefined;
    this.note(`${site.name} starts a log at command ${log.exchange.sequence}`);
    site.unpublished = 0;
    this.lineages.started(log);
    this.lineages.ofLog(log)?.wallet.abandon(log);
    this.continueAfterLoss(site, log);
  }

  /** A log that continues from less data is still the same order book to its clients. */
  private continueAfterLoss(site: Site, log: Log): void {
    if (!this.acceptedLosses.delete(site) || this.newHistories.has(site.book?.metadata.uid)) return;
    const { lineages } = this;
    // An OrderBook that may start empty anyway has lost nothing, and is unrelated to the site's earlier one.
    if (lineages.ofLog(log) === undefined && this.evidenceOfData(site) === undefined) return;
    const lineage = lineages.ofLog(log) ?? lineages.ofSite(site) ?? new Lineage();
    if (log.source === undefined) lineages.serves(site, log, lineage);
    this.lastAcknowledged.delete(log);
  }

  /** The user gives up the orders that the other site has accepted, but their IDs stay used. */
  undidPromotion(site: Site): void {
    this.of(site).replacedAt = undefined;
    this.of(this.world.other(site)).replacedAt = undefined;
    this.lineages.forgetLatest();
  }

  restored(site: Site, restore: Restore): void {
    this.of(site).restore = restore;
    this.lineages.ofHistory(restore.history)?.wallet.returnsTo(restore.store);
    if (!restore.isPromotion) return;
    this.promoted(site, this.lineages.ofHistory(restore.history));
    const lost = this.lineages.lastMissingCommand(restore);
    if (lost !== undefined) this.fail(`data loss: ${site.name} was promoted without the archived command ${lost}`);
  }

  private promoted(site: Site, lineage: Lineage | undefined): void {
    this.note(`${site.name} is promoted`);
    site.usedBytes = 0;
    this.of(site).replacedAt = undefined;
    this.of(site).writtenFolders?.clear();
    this.world.pairUp(site);
    for (const other of this.othersThan(site))
      if ((this.lineages.ofSite(other) ?? lineage) === lineage) this.of(other).replacedAt ??= this.now;
  }

  /** Records a command that the site has acknowledged as the last one of `log`. */
  acknowledged(site: Site, log: Log, trades: readonly Trade[]): void {
    const id = log.exchange.sequence;
    const isFirst = !this.lastAcknowledged.has(log);
    if (isFirst || (!this.isServing(site) && this.of(site).notedAt !== this.now))
      this.note(`${site.name} acknowledges orders from ID ${id}`);
    this.of(site).notedAt = this.now;
    // The log may have started before the user accepted the loss.
    this.continueAfterLoss(site, log);
    const isChosen = isFirst && (this.newHistories.delete(site.book?.metadata.uid) || this.newHistories.has(log));
    const isUnrelated = isChosen || (isFirst && this.isDetachedCopy(site, log));
    const lineage = isUnrelated ? this.startedUnrelated(site) : (this.lineages.ofLog(log) ?? this.startedEmpty(site));
    this.lineages.serves(site, log, lineage);
    const issuer = lineage.issued.get(id);
    if (issuer !== undefined) this.fail(`an order ID was issued twice: ${id}, by ${issuer.name} and ${site.name}`);
    lineage.issued.set(id, site);
    for (const { sequence, takerId } of trades) {
      const earlier = lineage.trades.get(sequence);
      if (earlier !== undefined) this.fail(`a trade ID was issued twice: ${sequence}, for orders ${earlier} and ${id}`);
      lineage.trades.set(sequence, takerId);
    }
    this.lastAcknowledged.set(log, id);
  }

  /** A restore to another name or backup target is a separate order book, unless that has a history of its name. */
  private isDetachedCopy(site: Site, log: Log): boolean {
    const { restore, lastStore } = this.of(site);
    if (log.source === undefined || restore?.isPromotion !== false) return false;
    const targets = [lastStore, objectStoreUrl(site.book?.spec.backup?.target)];
    const isInPlace =
      restore.namespace === site.key.namespace && targets.every((url) => url === restore.store.description);
    return !isInPlace && this.evidenceOfData(site) === undefined;
  }

  /** The backup pod may have admitted the book just before an edit of the target replaced that pod. */
  private evidenceOfData(site: Site): string | undefined {
    const { lineages } = this;
    const { lastStore, lackedTargetAt = Number.NEGATIVE_INFINITY } = this.of(site);
    // A member that started without a target cannot know of one that has just been added.
    if (lastStore === undefined && this.now - lackedTargetAt <= PROPAGATION_MS)
      return lineages.evidenceOfData(site, undefined);
    const evidence = lineages.evidenceOfData(site, objectStoreUrl(site.book?.spec.backup?.target));
    const checked = lastStore ?? site.kubelet.backup?.store.description;
    return checked === undefined || lineages.evidenceOfData(site, checked) !== undefined ? evidence : undefined;
  }

  private startedEmpty(site: Site): Lineage {
    const evidence = this.evidenceOfData(site);
    if (evidence !== undefined) this.fail(`an empty start: ${site.name} issues order IDs from 1, although ${evidence}`);
    return this.startedUnrelated(site);
  }

  private startedUnrelated(site: Site): Lineage {
    this.of(site).replacedAt = undefined;
    return new Lineage();
  }

  /** Records whether the site accepts orders now. */
  probed(site: Site, accepts: boolean): void {
    const state = this.sample(site);
    if (accepts) state.acceptedAt = this.now;
    if (accepts && state.replacedAt === undefined) {
      this.lastWriter = site;
      state.writtenFolders = (state.writtenFolders ?? new Set()).add(site.kubelet.backup?.folder());
    }
    if (accepts) this.checkOneWriter(site, state);
    else this.checkReady(site, state);
  }

  written(site: Site, { resource, before, after, user }: ModelWrite): void {
    if (resource.plural === OrderBook.plural)
      this.noteStatus(site, before as KubeObject as OrderBook, after as KubeObject as OrderBook);
    if (user !== OPERATOR || before === undefined) return;
    const isDeleted =
      before.metadata.deletionTimestamp === undefined && after?.metadata.deletionTimestamp !== undefined;
    if (resource.plural === PersistentVolumeClaim.plural && isDeleted)
      this.checkDeletion(site, before.metadata.uid ?? '');
    const isPaused = (lease: typeof after): boolean =>
      lease?.metadata.annotations?.[transitionKeys.pause] !== undefined;
    if (resource.plural === Lease.plural && !isPaused(before) && isPaused(after)) this.checkPause(site);
  }

  private sample(site: Site): SiteRecord {
    const { now } = this;
    const state = this.of(site);
    const isOpen = site.kubelet.members.some((member) => member.isOpen);
    const isCalm = OUTAGES.every((outage) => !site.isDown(outage));
    state.lastStore = site.kubelet.backup?.store.description;
    if (site.book !== undefined && site.book.spec.backup === undefined) state.lackedTargetAt = now;
    state.readySince =
      isCalm && site.condition('Ready')?.status === 'True' && !site.book?.spec.suspend
        ? (state.readySince ?? now)
        : undefined;
    const isBrokerKnownDown = site.isDown('broker') && !site.isDown('api') && isOpen;
    state.brokerDownSince = isBrokerKnownDown ? (state.brokerDownSince ?? now) : undefined;
    return state;
  }

  private checkOneWriter(site: Site, { replacedAt }: SiteRecord): void {
    const isRival = (other: Site): boolean =>
      !this.isReplaced(other) && this.lineages.ofSite(other) === this.lineages.ofSite(site);
    if (replacedAt !== undefined) this.fail(`two writers: ${site.name} accepts orders after another site was promoted`);
    else if (this.othersThan(site).some((other) => isRival(other) && this.of(other).acceptedAt === this.now))
      this.fail('two writers: two sites accept orders, and neither was promoted');
  }

  private checkReady(site: Site, { readySince = this.now, acceptedAt = 0 }: SiteRecord): void {
    if (this.now - Math.max(readySince, acceptedAt) > STATUS_DELAY_MS)
      this.fail(`a wrong status: ${site.name} is Ready, but rejects orders`);
  }

  private checkPause(site: Site): void {
    const downForMs = this.now - (this.of(site).brokerDownSince ?? this.now);
    const isFenced = site.condition('Ready')?.reason === 'Fenced';
    if (!isFenced && site.isDown('broker') && downForMs > STATUS_DELAY_MS / 2)
      this.fail(`an unchecked step: ${site.name} was paused while its broker was down`);
  }

  private checkDeletion(site: Site, claimUid: string): void {
    const volume = site.kubelet.volumes.get(claimUid);
    this.note(`the operator deletes the volume of ${site.name}/${volume?.memberId}`);
    if (volume?.log === undefined) return;
    const { log } = volume;
    const last = Math.min(this.lastAcknowledged.get(log) ?? 0, log.base + volume.length);
    const others = site.model
      .objects(PersistentVolumeClaim)
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .map(({ metadata }) => site.kubelet.volumes.get(metadata.uid ?? ''));
    const holds = (other: Volume | undefined): boolean => other?.log === log && log.base + other.length >= last;
    if (others.some(holds)) return;
    if (this.lineages.everArchived(log) < last)
      this.fail(`data loss: the operator deleted the last copy of command ${last}`);
    if (site.unpublished > 0) this.fail('data loss: the operator deleted trades that the broker has not received');
    const name = site.book?.spec.storage.storageClassName;
    if (name !== undefined && site.model.peek(StorageClass, { namespace: '', name }) === undefined)
      this.fail(`an unchecked step: the last volume was deleted although StorageClass ${name} does not exist`);
  }

  private noteStatus(site: Site, before: OrderBook | undefined, after: OrderBook | undefined): void {
    const describe = (book: OrderBook | undefined): string =>
      (book?.status?.conditions ?? [])
        .filter(({ type, reason }) => ['Ready', 'Transitioning'].includes(type) && reason !== 'Progressing')
        .map(({ reason, message }) => `${reason} (${message})`)
        .join(' | ');
    const from = before?.status?.phase;
    const to = after?.metadata.deletionTimestamp === undefined ? after?.status?.phase : 'Deleting';
    if (to !== undefined) this.reached.add(to);
    if (from !== undefined && to !== undefined && from !== to) this.reached.add(`${from} -> ${to}`);
    const text = describe(after);
    if (text !== describe(before)) this.note(`${site.name}: ${text}`);
  }

  private othersThan(site: Site): Site[] {
    return this.world.sites.filter((other) => other !== site);
  }

  private of(site: Site): SiteRecord {
    const state = this.sites.getOrInsertComputed(site, () => ({}));
    return state;
  }

  private get now(): number {
    return this.world.clock.monotonic();
  }
}
