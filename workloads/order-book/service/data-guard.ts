import { isLossAccepted, isPatchApplied, isRestoreUnverified, leaderDirectives, leaderReport } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { type Clock, pause } from '@sluice/runtime/clock';
import { type KubeClient, Lease } from '@sluice/runtime/kube';
import type { Logger } from '@sluice/runtime/telemetry';
import { continueHistory } from '../backup/continue-history.ts';
import { errors } from '../errors.ts';
import type { BookStore } from '../log/book-store.ts';
import type { PodAdmission } from './pod-admission.ts';

export interface DataGuardOptions {
  readonly clock: Clock;
  readonly client: Pick<KubeClient, 'get' | 'replace'>;
  readonly log: Logger;
  readonly namespace: string;
  /** Name of the leader Lease. */
  readonly lease: string;
  readonly pod: string;
  /** Called with the leader Lease after each read. */
  readonly onLeaderLease?: (lease: Lease) => void;
  /** If absent, every start counts as a container restart. */
  readonly admission?: PodAdmission | undefined;
  /** Whether the replicated log on the volume is known to be that of this order book. Absent for a file journal. */
  readonly hasOwnLog?: (() => boolean) | undefined;
}

/** The parts of a store that the guard reads. */
export type GuardedStore = Pick<BookStore, 'member' | 'rewrite'> & {
  readonly exchange: Pick<BookStore['exchange'], 'sequence'>;
  readonly log: Pick<BookStore['log'], 'failure'>;
};

const TIMEOUT_MS = 3_000;
const REREAD_MS = 2_000;
const CATCH_UP_MS = 50;

/** The required sequence number while no amount of data is known to be enough. */
const UNKNOWN = Number.POSITIVE_INFINITY;

/** The sequence number that the data must reach, according to the leader Lease. */
function requiredSequence(lease: Lease): number {
  if (isRestoreUnverified(lease.metadata)) return UNKNOWN;
  return isLossAccepted(lease.metadata.annotations) ? 0 : acknowledgedSequence(lease);
}

function acknowledgedSequence(lease: Lease): number {
  return Number(leaderReport.read(lease).sequence ?? leaderDirectives.read(lease).expectedSequence ?? 0);
}

/** Keeps a member from serving with fewer commands than its order book has acknowledged, for example on a replaced volume. */
export class DataGuard {
  private readonly options: DataGuardOptions;
  /**
   * The command sequence number that this member's data must reach, or undefined until the leader Lease has been read.
   * It never rises, because later values come from leaders that this member may legitimately lag behind.
   */
  private required: number | undefined;
  /** The last sequence number at startup, if it has yet to be checked because the leader Lease was unreadable. */
  private unchecked: { readonly sequence: number; readonly isReplicated: boolean } | undefined;

  /** The leader Lease, while it shows an accepted data loss after which no leader has served yet. */
  private acceptedLoss: Lease | undefined;

  private constructor(options: DataGuardOptions) {
    this.options = options;
  }

  /**
   * Creates the guard and reads the leader Lease once. Call it before the store starts, so that all commands that the
   * Lease requires were committed before any election that this member wins.
   */
  static async start(options: DataGuardOptions): Promise<DataGuard> {
    const guard = new DataGuard(options);
    await guard.read();
    return guard;
  }

  /**
   * Resolves when the store has every command that the leader Lease requires, or has skipped the IDs of an accepted loss.
   * Until then, a follower catches up, and a leader records its last sequence number in the Lease. If the Lease is
   * unreadable, only a restarted container with data continues, because a new pod may have a restored volume.
   */
  async admit(store: GuardedStore): Promise<void> {
    const { clock, log, admission, hasOwnLog = () => true } = this.options;
    // A user may have accepted a loss while this member waited to be elected.
    if (store.member?.leads === true) await this.read();
    if (this.required === undefined && store.exchange.sequence > 0 && admission?.hasPassed !== false) {
      this.unchecked = { sequence: store.exchange.sequence, isReplicated: store.member !== undefined };
      return;
    }
    let readAtMs = clock.monotonic();
    let isLogged = false;
    const mustSkipIds = (): boolean => this.acceptedLoss !== undefined && store.rewrite !== undefined;
    while (!hasOwnLog() || mustSkipIds() || store.exchange.sequence < (this.required ?? UNKNOWN)) {
      if (store.log.failure !== undefined) throw store.log.failure;
      // The followers wait until the leader has reported the new timeline.
      if (mustSkipIds() && hasOwnLog() && store.member?.leads === true) {
        await this.skipLostIds(store, this.acceptedLoss as Lease);
        break;
      }
      await pause(clock, CATCH_UP_MS);
      if (clock.monotonic() - readAtMs < REREAD_MS) continue;
      const lease = await this.read();
      readAtMs = clock.monotonic();
      const { sequence } = store.exchange;
      if (lease === undefined || sequence >= (this.required ?? 0) || store.member?.leads === false) continue;
      if (!hasOwnLog()) continue;
      if (!isLogged)
        log.error(
          { err: dataLost(sequence, this.required ?? 0) },
          'refusing to serve because acknowledged commands may be missing from the volume',
        );
      isLogged = true;
      await this.report(lease, sequence);
    }
    await admission?.record().catch((error: unknown) => {
      log.warn({ err: error }, 'cannot record the check on the volume, so a restart will need the API server');
    });
  }

  /**
   * Runs the data loss check that `admit` skipped because the leader Lease was unreadable. Call it before the Lease is
   * overwritten. Returns the error to exit with if commands are missing.
   */
  checkLate(lease: Lease): CodedError | undefined {
    if (this.unchecked === undefined) return undefined;
    const { sequence, isReplicated } = this.unchecked;
    const required = requiredSequence(lease);
    // A replicated member may have caught up since it started.
    if (isReplicated ? required === UNKNOWN : sequence < required) return dataLost(sequence, required);
    this.unchecked = undefined;
    return undefined;
  }

  private async skipLostIds(store: GuardedStore, lease: Lease): Promise<void> {
    const nowMs = this.options.clock.now();
    const { activeAtMs = nowMs } = leaderReport.read(lease);
    const unarchived = { floor: acknowledgedSequence(lease), silentMs: nowMs - activeAtMs };
    await store.rewrite?.((exchange) => continueHistory(exchange, { unarchived }));
  }

  /**
   * Records in the leader Lease that the last command on this member's volume is `sequence`. A failed write is retried
   * after the next read.
   */
  private async report(lease: Lease, sequence: number): Promise<void> {
    const { client, log, pod } = this.options;
    const found = leaderReport.write({ found: { pod, sequence: BigInt(sequence) } });
    if (isPatchApplied(lease.metadata.annotations, found)) return;
    const annotations = { ...lease.metadata.annotations, ...found };
    await client
      .replace(Lease, { ...lease, metadata: { ...lease.metadata, annotations } }, { timeoutMs: TIMEOUT_MS })
      .catch((error: unknown) => log.warn({ err: error }, 'cannot report the data loss in the leader Lease'));
  }

  private async read(): Promise<Lease | undefined> {
    const { client, log, namespace, lease: name } = this.options;
    const lease = await client.get(Lease, { namespace, name }, { timeoutMs: TIMEOUT_MS }).catch((error: unknown) => {
      log.warn({ err: error, lease: name }, 'cannot read the leader Lease to check the volume against it');
      return 'unreadable' as const;
    });
    if (lease === 'unreadable') return undefined;
    // A missing Lease is not an outage, so the member waits for it. Velero restores pods before Leases.
    if (lease === undefined) log.warn({ lease: name }, 'waiting for the leader Lease to be created');
    else this.options.onLeaderLease?.(lease);
    const required = lease === undefined ? UNKNOWN : requiredSequence(lease);
    this.acceptedLoss = isLossAccepted(lease?.metadata.annotations) && required === 0 ? lease : undefined;
    this.required = Math.min(required, this.required ?? required);
    return lease;
  }
}

function dataLost(found: number, required: number): CodedError {
  const doubt =
    required === UNKNOWN
      ? 'was restored from a cluster backup and may have acknowledged more'
      : `acknowledged at least ${required}`;
  const message = `The volume ends at command ${found}, but the order book ${doubt}. The Ready condition of the OrderBook lists the recovery options.`;
  return new CodedError(errors.dataLost, message);
}
