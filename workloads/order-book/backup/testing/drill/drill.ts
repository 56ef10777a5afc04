import { backupErrors, backupKeys, backupSecretFiles, PREVIOUS_KEY_PREFIX } from '@sluice/contract';
import { every, pause, type Random, systemClock } from '@sluice/runtime/clock';
import { seededRandom } from '@sluice/runtime/testing';
import { contentsOf, segmentName } from '../../contents.ts';
import { listHistories } from '../../histories.ts';
import type { LocationFlags } from '../../location.ts';
import { keyFromPassphrase } from '../../secrets.ts';
import { DrillEnvironment } from './drill-environment.ts';
import type { OrderRecord, Request } from './ledger.ts';

export interface DrillResult {
  cycles: number;
  restores: number;
  /**
   * Number of restores that succeeded, but whose data differs from the client's record of acknowledged orders at the
   * recovery target.
   */
  wrongRestores: number;
  /** Number of faults that the backup pod or a restore should have reported, but did not. */
  undetected: number;
  /** Number of refused restores and reported failures that no injected fault explains. */
  falseAlarms: number;
  /** Number of restores that were correctly refused. They are included in `restores`. */
  refused: number;
  seed: number;
}

const FAULTS = ['killedPod', 'hungStore', 'deletedObject', 'damagedObject', 'keyRotation', 'recreatedBook'] as const;
const RANDOM_RESTORES = 4;
const LOSS_CODES: readonly string[] = [backupErrors.gap, backupErrors.damaged];

/** Each cycle injects one fault, waits for the backups to recover, and checks restores. Every six cycles cover all faults in a seeded order. */
export async function runDrill(cycles: number, seed: number, progress: (line: string) => void): Promise<DrillResult> {
  const environment = await DrillEnvironment.create();
  try {
    return await new Drill(environment, seed, progress).run(cycles);
  } finally {
    await environment.stop();
  }
}

class Drill {
  private readonly environment: DrillEnvironment;
  private readonly random: Random;
  private readonly progress: (line: string) => void;
  private readonly result: DrillResult;
  private keys = 0;
  /** The client's records of the order books for which the drill deleted or corrupted a backup object. */
  private readonly damaged = new Set<OrderRecord>();
  /** The failures that the backup service reported in its Lease during the current fault injection cycle. */
  private readonly reported = new Map<string, string | undefined>();

  constructor(environment: DrillEnvironment, seed: number, progress: (line: string) => void) {
    this.environment = environment;
    this.random = seededRandom(seed);
    this.progress = progress;
    this.result = { cycles: 0, restores: 0, wrongRestores: 0, undetected: 0, falseAlarms: 0, refused: 0, seed };
  }

  async run(cycles: number): Promise<DrillResult> {
    const { environment, result } = this;
    environment.setSecret(backupSecretFiles.passphrase, this.passphrase);
    await environment.recreateBook();
    await this.catchUp();
    const stopWatching = every(systemClock, 50, () => this.watch());
    try {
      const remaining: (typeof FAULTS)[number][] = [];
      while (result.cycles < cycles) {
        if (remaining.length === 0) remaining.push(...FAULTS);
        const [fault = 'killedPod'] = remaining.splice(this.between(0, remaining.length - 1), 1);
        this.progress(`cycle ${++result.cycles} of ${cycles}: ${fault}`);
        await this[fault]();
        if (this.random() < 0.3) await this.requestSnapshot();
        await this.check(environment.book.ledger, { atLeast: await this.catchUp() });
        await this.checkRandomTargets();
        if (fault === 'hungStore') this.reported.delete(backupErrors.unavailable);
        for (const [code, message] of this.reported)
          this.count('falseAlarms', `the Lease reported ${code}: ${message}`);
        this.reported.clear();
      }
    } finally {
      stopWatching();
    }
    return result;
  }

  killedPod(): Promise<void> {
    return this.environment.replacePod();
  }

  async hungStore(): Promise<void> {
    const { environment } = this;
    environment.proxy.mode = 'hang';
    const isReported = await environment.waitFor(() => environment.lease('state') === backupErrors.unavailable);
    if (!isReported) this.count('undetected', 'the hung store was not reported');
    environment.proxy.mode = 'pass';
  }

  deletedObject(): Promise<void> {
    return this.loseSegment((name) => this.environment.bucket.remove(name));
  }

  damagedObject(): Promise<void> {
    const { bucket } = this.environment;
    const position = this.random();
    return this.loseSegment(async (name) => {
      const bytes = await bucket.read(name);
      const at = Math.floor(position * (bytes?.length ?? 0));
      if (bytes !== undefined) await bucket.write(name, bytes.with(at, (bytes[at] ?? 0) ^ 0x10));
    });
  }

  async keyRotation(): Promise<void> {
    const { environment } = this;
    environment.setSecret(`${PREVIOUS_KEY_PREFIX}${this.keys}`, this.passphrase);
    this.keys++;
    environment.setSecret(backupSecretFiles.passphrase, this.passphrase);
    const { id } = keyFromPassphrase(this.passphrase);
    if (!(await environment.waitFor(() => environment.lease('keyId') === id)))
      this.count('undetected', 'the new key was not used');
    const secrets = environment.secrets('new-key');
    environment.setSecret(backupSecretFiles.passphrase, this.passphrase, 'new-key');
    await this.check(environment.book.ledger, { atLeast: await this.catchUp() }, { secrets });
  }

  async recreatedBook(): Promise<void> {
    await this.environment.recreateBook();
    await this.catchUp();
    this.result.restores++;
    const code = await this.environment.restore({ atLeast: 0 }, {}).then(() => 'success', codeOf);
    if (code === backupErrors.ambiguous) this.result.refused++;
    else
      this.count(
        'undetected',
        `a restore without a UID should have been refused as ambiguous, but the result was ${code}`,
      );
  }

  /**
   * Deletes or corrupts the newest log segment. The backup pod must report a gap and take a snapshot, unless the
   * segment's commands were already copied into a merged segment.
   */
  private async loseSegment(damage: (name: string) => Promise<void>): Promise<void> {
    const { environment } = this;
    const { ledger } = environment.book;
    const folder = `ns/spot/${ledger.uid}/`;
    await this.catchUp();
    const segment = (await contentsOf(environment.bucket.list(folder))).segments.at(-1);
    if (segment === undefined) throw new Error('The backups have no log segment.');
    this.damaged.add(ledger);
    await damage(folder + segmentName(segment));
    const request = { toSequence: segment.last };
    const isNoticed = await environment.waitFor(async () => {
      // Pause between attempts, because each one runs a full restore.
      await pause(systemClock, 300);
      const healing = environment.snapshots.find(({ sequence }) => sequence >= segment.last);
      if (healing === undefined)
        return environment.restore(request, { uid: ledger.uid }).then(
          () => true,
          () => false,
        );
      const loss = { first: segment.first, healedSequence: healing.sequence, healedMs: Date.parse(healing.takenAt) };
      if (JSON.parse(environment.lease('range') ?? '{}').gaps === 0) return false;
      return ledger.losses.push(loss) > 0;
    });
    if (!isNoticed) this.count('undetected', `the loss of ${segmentName(segment)} was not reported`);
    await this.check(ledger, request);
  }

  private async requestSnapshot(): Promise<void> {
    const { environment } = this;
    const uid = `request-${this.result.cycles}`;
    const acknowledged = environment.book.ledger.orders.at(-1)?.id ?? 0;
    environment.book.pods.leases.annotate('spot-backup', backupKeys.requests, uid);
    const record = () => environment.snapshots.find(({ requests }) => requests.includes(uid));
    if (!(await environment.waitFor(() => record() !== undefined)))
      this.count('undetected', `${uid} was not fulfilled`);
    else if ((record()?.sequence ?? 0) < acknowledged) this.count('wrongRestores', `${uid} lacks acknowledged orders`);
  }

  /**
   * Waits until the Lease reports that backups are healthy and include an order placed after this call. Resolves to
   * that order's ID.
   */
  private async catchUp(): Promise<number> {
    const { environment } = this;
    const { orders } = environment.book.ledger;
    const next = orders.length + 1;
    const isCurrent = (): boolean =>
      environment.lease('state') === 'ok' &&
      environment.snapshots.length > 0 &&
      Number(environment.lease('sequence')) >=
        Math.max(orders[next]?.id ?? Number.NaN, (environment.snapshots.at(-1)?.sequence ?? 0) + 1);
    if (!(await environment.waitFor(isCurrent)))
      this.count('falseAlarms', `the backups did not recover: ${environment.lease('sentence')}`);
    return orders[next]?.id ?? 0;
  }

  /**
   * Checks restores to random recovery targets within the restorable ranges that a user would see listed, for both the
   * current order book and deleted ones.
   */
  private async checkRandomTargets(): Promise<void> {
    const { bucket, ledgers } = this.environment;
    for (let index = 0; index < RANDOM_RESTORES; index++) {
      const ledger = ledgers.at(index < 2 ? -1 : this.between(0, ledgers.length - 1)) as OrderRecord;
      const [{ range } = {}] = await listHistories(bucket, { namespace: 'ns', book: 'spot', uid: ledger.uid });
      if (range === undefined) throw new Error(`${ledger.uid} has no restorable range.`);
      const request =
        index % 2 === 0
          ? { toSequence: this.between(range.fromSequence, range.toSequence) }
          : { toTimeMs: this.between(Date.parse(range.fromTime), Date.parse(range.toTime)) };
      await this.check(ledger, request);
    }
  }

  private async check(ledger: OrderRecord, request: Request, overrides: Partial<LocationFlags> = {}): Promise<void> {
    const what = `the restore of ${ledger.uid} to ${JSON.stringify(request)}`;
    this.result.restores++;
    try {
      const mistake = ledger.findMismatch(
        request,
        await this.environment.restore(request, { uid: ledger.uid, ...overrides }),
      );
      if (mistake !== undefined) this.count('wrongRestores', `${what} is wrong: ${mistake}`);
    } catch (error) {
      if (LOSS_CODES.includes(codeOf(error)) && ledger.allowsRefusal(request)) this.result.refused++;
      else this.count('falseAlarms', `${what} failed: ${codeOf(error)}: ${(error as Error).message}`);
    }
  }

  private watch(): void {
    const { environment } = this;
    const [state = 'ok', verifyState = 'ok'] = [environment.lease('state'), environment.lease('verifyState')];
    if (state !== 'ok') this.reported.set(state, environment.lease('sentence'));
    if (verifyState === 'ok') return;
    const isExplained = LOSS_CODES.includes(verifyState) && this.damaged.has(environment.book.ledger);
    if (!isExplained) this.reported.set(verifyState, environment.lease('verifyMessage'));
  }

  private count(kind: 'wrongRestores' | 'undetected' | 'falseAlarms', message: string): void {
    this.result[kind]++;
    this.progress(`${kind}: ${message}`);
  }

  private get passphrase(): string {
    return `drill-${this.keys}`.padEnd(32, '.');
  }

  /** A random integer from `low` to `high`. */
  private between(low: number, high: number): number {
    return low + Math.floor(this.random() * (high - low + 1));
  }
}

const codeOf = (error: unknown): string => String((error as { code?: string }).code);
