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

/** Two sites that share their object stores, and a client that sends orders and transfers to both. */
export class World implements Environment {
  readonly clock = new VirtualClock();
  readonly random: Random = seededRandom(1);
  readonly stores = new Stores(this.clock);
  /** The store that the first manifest names. */
  readonly target = this.stores.at(objectStoreUrl(backup.target) ?? '');
  readonly record: ClientRecord = new ClientRecord(this);
  readonly east: Site;
  readonly west: Site;
  readonly sites: readonly Site[];
  readonly operatorDelayMs: number;
  private ids = 0;

  constructor({ operatorDelayMs = 0, sharesNamespace = false }: WorldOptions) {
    const site = (name: string, uidDigit: string): Site =>
      new Site(this, { name, namespace: sharesNamespace ? 'trading' : name, uidDigit });
    this.operatorDelayMs = operatorDelayMs;
    this.east = site('east', 'e');
    this.west = site('west', 'f');
    this.sites = [this.east, this.west];
    this.trade();
  }

  nextId(): string {
    return String(++this.ids);
  }

  other(site: Site): Site {
    return site === this.east ? this.west : this.east;
  }

  /** Advances time until `condition` holds or an assertion fails, and resolves to whether it held within `limitS` seconds. */
  async until(condition: () => boolean, limitS: number): Promise<boolean> {
    for (let waited = 0; waited < limitS && !condition() && this.record.failure === undefined; waited++)
      await this.clock.advance(1_000);
    return condition();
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
