import { ADVANCE_KEY, ADVANCE_REASON_KEY, REVISION_MARK } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { counterErrors } from '../../../../../workloads/sequence-counter/errors.ts';
import { seriesId } from '../../../../../workloads/sequence-counter/gapless/series.ts';
import type { Clients } from './clients.ts';
import { emptyBackup } from './database.ts';
import type { Kubectl } from './kubectl.ts';
import { type CounterEntry, externalStores, targetsOf } from './manifest.ts';
import type { World } from './world.ts';

const LOOK_MS = 1_000;
/** The user acts on a message that has been shown for this long, and again if it is still shown later. */
const REACTION_MS = 3_000;
const PATIENCE_MS = 12_000;
/** Replicas report a failing store after three attempts, and an idle `Unique` replica reads its ledger every 10 s. */
export const SETTLING_MS = 15_000;
const RECOVERY_LIMIT_MS = 150_000;

/** An administrator who knows only the conditions, the HTTP errors and the clients' records, and follows remedies. */
export class User {
  /** The remedies that were followed, in order. */
  readonly remedies: string[] = [];
  /** For each counter, the numbers to which it was advanced. */
  readonly advances: { readonly counter: string; readonly last: bigint }[] = [];
  /** The chance that the user advances the ledger without raising the series first. */
  forgetfulness = 0;
  /** For each counter, the smallest advance that a message has asked for. */
  private readonly demanded = new Map<string, bigint>();
  private readonly world: World;
  private readonly kubectl: Kubectl;
  private readonly clients: Clients;

  constructor(world: World, kubectl: Kubectl, clients: Clients) {
    this.world = world;
    this.kubectl = kubectl;
    this.clients = clients;
  }

  /**
   * Follows remedies until the counter has been Ready for `stableMs` and issues numbers. Throws if no remedy leads there,
   * or if a counter that stays Ready issues none.
   */
  async recover(stableMs = REACTION_MS): Promise<void> {
    const { world } = this;
    const deadline = world.now + RECOVERY_LIMIT_MS;
    let shown = '';
    let shownAt = world.now;
    let actAt = 0;
    while (world.now < deadline) {
      await world.clock.advance(LOOK_MS);
      const problem = this.readProblem();
      if (problem !== shown) {
        world.note(`the user sees: ${problem || 'Ready'}`);
        shown = problem;
        shownAt = world.now;
        actAt = world.now + REACTION_MS;
      }
      const shownMs = world.now - shownAt;
      if (problem === '' && shownMs >= stableMs) {
        const refusal = await this.probe();
        if (refusal === undefined && this.readProblem() === '') return;
        if (refusal === counterErrors.exhausted.code || refusal === counterErrors.seriesUnconfirmed.code)
          shownAt = world.now;
        else if (refusal !== undefined && shownMs > SETTLING_MS && this.readProblem() === '')
          throw new Error(`The counter is Ready, but a request fails with ${refusal}.`);
      } else if (problem !== '' && world.now >= actAt && (await this.follow(problem))) actAt = world.now + PATIENCE_MS;
    }
    throw new Error(`The counter does not become Ready: ${shown}`);
  }

  /** Returns the reason and message of the condition that needs attention, or '' if there is none. */
  private readProblem(): string {
    const { world } = this;
    const ready = world.condition('Ready');
    if (world.isApiServerDown) return 'The API server is unavailable.';
    if (ready === undefined || ready.observedGeneration !== world.counter?.metadata.generation) return 'No status yet.';
    // No other remedy takes effect while the spec is rejected.
    if (world.condition('Accepted')?.status === 'False') return `${ready.reason}: ${ready.message}`;
    const regressed = world.condition('LedgerRegressed');
    if (regressed?.status === 'True') return `${regressed.reason}: ${regressed.message}`;
    const unmet = [ready, world.condition('LedgerPlaced')].filter((one) => one?.status === 'False');
    return unmet.map((one) => `${one?.reason}: ${one?.message}`).join(' ');
  }

  /** Requests a number of each series. Returns the code of the first refusal. */
  private async probe(): Promise<string | undefined> {
    const { world, clients } = this;
    for (const target of targetsOf(this.kubectl.manifest.counters)) {
      const outcome = await world.complete(clients.send(clients.newRequest(target)));
      if (!('code' in outcome)) continue;
      if (outcome.code === counterErrors.exhausted.code) await this.raiseMax();
      if (outcome.code === counterErrors.seriesUnconfirmed.code) await this.confirmSeries(target.counter);
      return outcome.code;
    }
    return undefined;
  }

  /** Returns whether the message names a remedy that the user could follow. */
  private async follow(message: string): Promise<boolean> {
    const { world, kubectl } = this;
    // The user knows from its administrators whether a store will come back.
    const lostStore = externalStores.find((name) => {
      const isNamed = new RegExp(`(Cannot use|stored in) \\w+/${name}[/,. ]`).test(message);
      const isWanted = message.includes('cannot use the external store') && name === kubectl.manifest.store;
      return (isNamed || isWanted) && world.databases.get(name)?.state === 'lost';
    });
    if (message.includes(ADVANCE_KEY)) return this.advance(message);
    if (message.includes('Raise spec.counters[].max')) await this.raiseMax();
    else if (message.includes('Set spec.store.ledgerName to a new name')) {
      // Replicas that are being replaced still report the earlier name.
      if (message.startsWith('Progressing')) return false;
      this.remedies.push('ledgerName');
      await kubectl.apply({ ledgerName: `numbers-${world.nextId()}` });
    } else if (message.includes('use ordering Confirmed until LedgerPlaced is True')) {
      this.remedies.push('ordering');
      await kubectl.apply({ ordering: 'Confirmed' });
    } else if (lostStore === undefined) return false;
    else if (message.includes('set spec.store to another store') && kubectl.manifest.ordering !== 'Gapless') {
      this.remedies.push('another store');
      const others = externalStores.filter((name) => world.database(name).state !== 'lost');
      await kubectl.apply({ store: world.pick(['lease', ...others] as const) });
    } else {
      this.remedies.push('new database');
      world.note(`the user points the Secret ${lostStore} to a new database`);
      world.database(lostStore).restore(emptyBackup);
      world.database(lostStore).state = 'up';
    }
    return true;
  }

  private raiseMax(): Promise<void> {
    this.remedies.push('max');
    const raise = (entry: CounterEntry): CounterEntry =>
      entry.max === undefined || entry.cycle === true ? entry : { ...entry, max: entry.max * 2 };
    return this.kubectl.apply({ counters: this.kubectl.manifest.counters.map(raise) });
  }

  private async advance(message: string): Promise<boolean> {
    const { kubectl, clients } = this;
    const { ordering, counters } = kubectl.manifest;
    const raisesFirst = message.includes('PUT /v1/series') && this.world.random() >= this.forgetfulness;
    if (raisesFirst && !(await this.raiseSeries())) return false;
    const marks = message.split('Last known high-water marks:')[1] ?? '';
    const known = new Map([...marks.matchAll(/([\w-]+)=(\d+)/g)].map(([, name, last]) => [name, BigInt(last ?? 0)]));
    const [, rejectedName, least = '0'] = /set counter (\S+) to a number from (\d+)/.exec(message) ?? [];
    if (rejectedName !== undefined) this.demanded.set(rejectedName, BigInt(least));
    const pairs: string[] = [];
    for (const { name, start, step, series, cycle } of counters) {
      if (series !== undefined) continue;
      const received = cycle === true ? undefined : clients.lastNumber({ counter: name });
      const isUnused = received === undefined && !known.has(name) && !this.demanded.has(name);
      if (ordering === 'Gapless' && isUnused && known.has(REVISION_MARK)) continue;
      const candidates = [received ?? 0n, known.get(name) ?? 0n, BigInt(start - step)];
      const margin = ordering === 'Gapless' ? 0n : BigInt(step);
      const inUse = candidates.reduce((a, b) => (a > b ? a : b)) + margin;
      const demanded = this.demanded.get(name) ?? 0n;
      const last = demanded > inUse ? demanded : inUse;
      pairs.push(`${name}=${last}`);
      this.advances.push({ counter: name, last });
    }
    if (known.has(REVISION_MARK)) pairs.push(`${REVISION_MARK}=${known.get(REVISION_MARK)}`);
    else if (pairs.length === 0 || message.includes(`add ${REVISION_MARK}`))
      pairs.push(`${REVISION_MARK}=${this.world.nextId()}`);
    this.remedies.push('advance');
    await kubectl.annotate({ [ADVANCE_KEY]: pairs.join(','), [ADVANCE_REASON_KEY]: 'The store lost data.' });
    return true;
  }

  private async confirmSeries(counter: string): Promise<void> {
    if (!(await this.raiseSeries())) return;
    const update = { kind: 'update', counter, isConfirmed: true } as const;
    await this.world
      .complete(this.clients.callBook(update, (book) => book.updateSeries(update)))
      .catch(() => undefined);
  }

  /** Sets each series of a family to the number after the last one that a client has. Returns whether that succeeded. */
  private async raiseSeries(): Promise<boolean> {
    const { world, clients } = this;
    for (const family of this.kubectl.manifest.counters.filter(({ series }) => series !== undefined)) {
      for (const target of targetsOf([family])) {
        const last = clients.lastNumber(target);
        if (last === undefined) continue;
        const update = { kind: 'update', ...target, next: last + BigInt(family.step) } as const;
        const error = await world.complete(clients.callBook(target, (book) => book.updateSeries(update))).then(
          () => undefined,
          (failure: Error) => failure,
        );
        world.note(`PUT /v1/series ${seriesId(target)} next=${update.next}: ${error?.message ?? 'OK'}`);
        const isAlreadyHigher = error instanceof CodedError && error.code === counterErrors.nextRejected.code;
        if (error !== undefined && !isAlreadyHigher) return false;
      }
    }
    this.remedies.push('series');
    return true;
  }
}
