import { objectStoreUrl } from '@sluice/api';
import type { Random } from '@sluice/runtime/clock';
import { seededRandom, VirtualClock } from '@sluice/runtime/testing';
import type { Command } from '../../../../../workloads/order-book/exchange/command.ts';
import type { Outcome } from '../../../../../workloads/order-book/exchange/exchange.ts';
import { BUY } from '../../../../../workloads/order-book/matching/book.ts';
import { backup } from '../plans.ts';
import type { Environment } from './host.ts';
import type { MemberProgram } from './member-program.ts';
import { ClientRecord } from './record.ts';
import { Site } from './site.ts';
import { Stores } from './stores.ts';

/** The client tries both sites this often. While a site keeps accepting, it sends fewer orders, which keeps a run short. */
const PROBE_MS = 2_000;
const ORDER_MS = 8_000;

export interface WorldOptions {
  readonly operatorDelayMs?: number;
  /** Whether both sites use the same namespace. Otherwise each has one that is named after it. */
  readonly sharesNamespace?: boolean;
}

/** Sites that share their object stores, and a client that sends orders and transfers to each. */
export class World implements Environment {
  readonly clock = new VirtualClock();
  readonly random: Random = seededRandom(1);
  readonly stores = new Stores(this.clock);
  /** The store that the first manifest names. */
  readonly target = this.stores.at(objectStoreUrl(backup.target) ?? '');
  readonly record: ClientRecord = new ClientRecord(this);
  readonly east: Site;
  readonly west: Site;
  /** The two sites between which the user moves the order book. */
  readonly pair: [Site, Site];
  /** A third site, for a second standby. If that is promoted, it changes places with the first. */
  spare: Site | undefined;
  readonly operatorDelayMs: number;
  private readonly sharesNamespace: boolean;
  private ids = 0;

  constructor({ operatorDelayMs = 0, sharesNamespace = false }: WorldOptions) {
    this.sharesNamespace = sharesNamespace;
    this.operatorDelayMs = operatorDelayMs;
    this.east = this.newSite('east', 'e');
    this.west = this.newSite('west', 'f');
    this.pair = [this.east, this.west];
    this.trade();
  }

  nextId(): string {
    return String(++this.ids);
  }

  get sites(): readonly Site[] {
    return this.spare === undefined ? this.pair : [...this.pair, this.spare];
  }

  /** The site of the pair that has served last. */
  get primary(): Site {
    return this.pair.find((site) => site === this.record.lastWriter) ?? this.pair[0];
  }

  /** Returns the other site of the pair, or for the spare site the primary. */
  other(site: Site): Site {
    if (site === this.spare) return this.primary;
    return this.pair[site === this.pair[0] ? 1 : 0];
  }

  addSpare(): Site {
    this.spare ??= this.newSite('north', 'd');
    return this.spare;
  }

  /** Makes `site` the counterpart of the primary. */
  pairUp(site: Site): void {
    if (site !== this.spare) return;
    const displaced = this.other(this.primary);
    this.pair[this.pair.indexOf(displaced)] = site;
    this.spare = displaced;
  }

  /** Advances time until `condition` holds or an assertion fails, and resolves to whether it held within `limitS` seconds. */
  async until(condition: () => boolean, limitS: number): Promise<boolean> {
    for (let waited = 0; waited < limitS && !condition() && this.record.failure === undefined; waited++)
      await this.clock.advance(1_000);
    return condition();
  }

  private newSite(name: string, uidDigit: string): Site {
    return new Site(this, { name, namespace: this.sharesNamespace ? 'trading' : name, uidDigit });
  }

  private trade(): void {
    for (const site of this.sites) {
      const leader = site.kubelet.members.find(({ accepts }) => accepts);
      const isDue = !this.record.isServing(site) || this.clock.monotonic() % ORDER_MS === 0;
      if (leader !== undefined && isDue) this.sendCommands(site, leader);
      const served = new Set(site.kubelet.members.filter((one) => one.isReady()).map(({ volume }) => volume.log));
      if (served.size > 1) this.record.fail(`the ready members at ${site.name} serve different order books`);
      this.record.probed(site, leader !== undefined);
    }
    this.clock.setTimer(PROBE_MS, () => this.trade());
  }

  private sendCommands(site: Site, leader: MemberProgram): void {
    const { record } = this;
    const { log } = leader.volume;
    if (log === undefined) return;
    const timeMs = this.clock.now();
    const submit = (command: Command): Outcome | undefined => {
      const outcome = leader.submit(command);
      if (site.isDown('broker')) site.unpublished++;
      record.acknowledged(site, log, outcome?.kind === 'order' ? outcome.trades : []);
      return outcome;
    };
    const terms = { symbol: 'BTC-EUR', side: BUY, type: 'limit', timeInForce: 'IOC', postOnly: false } as const;
    submit({ kind: 'place', timeMs, account: 'alice', clientOrderId: '', ...terms, price: 100, quantity: 1 });
    const fail = (message: string): void => record.fail(message);
    const nextId = (): string => this.nextId();
    const session = { site: site.name, log, timeMs, submit, nextId, fail };
    record.lineages.ofLog(log)?.wallet.visit(session);
  }
}
