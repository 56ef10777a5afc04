import { randomBytes } from 'node:crypto';
import { type Clock, pause, until } from '@sluice/runtime/clock';
import { isConflict } from '@sluice/runtime/kube';
import type { Logger } from '@sluice/runtime/telemetry';
import type { LogStatus } from '../log/replicated/protocol.ts';
import type { ReplicatedLog } from '../log/replicated/replicated-log.ts';
import type { ReplicatedStore } from '../log/replicated/replicated-store.ts';
import type { CommandGate, GateReport, GateView } from './command-gate.ts';
import { FsyncLatency } from './fsync-latency.ts';
import type { MemberKeys } from './keys.ts';
import { judgeLog, type LogVerdict, recoveredLogId } from './log-identity.ts';
import {
  divergesAt,
  healthySuccessor,
  mayBootstrap,
  mayRecoverQuorum,
  nextChange,
  switchoverTarget,
} from './membership.ts';
import type { MemberRegistry, MemberReport, MembershipView } from './registry.ts';

type VolumeReport = Pick<MemberReport, 'pin' | 'id' | 'hasLog' | 'logId' | 'version' | 'region'>;

export interface MemberAgentOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly registry: MemberRegistry;
  readonly keys: MemberKeys;
  readonly gate?: CommandGate;
  readonly version: string;
  /** The region of the pod's node, or empty if it is unknown. */
  readonly region: string;
  /** Returns a unique text without dots. Default: a random one. */
  readonly newId?: () => string;
}

/** The reconcile interval while the membership has not converged. */
const BUSY_MS = 1_000;
/**
 * The reconcile intervals after convergence. The leader changes the membership, whereas followers only check for new
 * keys and for their own removal. The intervals limit load on the API server; the local sidecar is still polled every
 * BUSY_MS.
 */
const LEADER_MS = 5_000;
const FOLLOWER_MS = 10_000;
/** A member that lags by this many entries does not count as caught up, because orders would have to wait for it. */
const LATE_ENTRIES = 1_000;
/** The minimum interval between attempts to move leadership off a suspect node. Each attempt pauses orders. */
const STEP_DOWN_MS = 30_000;
const FOREIGN_LOG = 'The volume holds another log than that of the order book';

/**
 * Reconciles this process's membership in its order book. Each member publishes its key and volume ID to the others,
 * and the leader adds new members and removes those that are no longer desired. Orders never wait for the agent, and
 * failover depends on neither the agent nor the API server.
 */
export class MemberAgent {
  private readonly options: MemberAgentOptions;
  private readonly stopping = new AbortController();
  private running: Promise<void> | undefined;
  private isSurplus = false;
  private logVerdict: LogVerdict['type'] = 'Unknown';
  private isGateSettled = true;
  private store: ReplicatedStore | undefined;
  /** The number of consecutive failed reconciles. */
  private failures = 0;
  /** The member IDs at the last reconcile. */
  private composition = '';
  private readonly fsync = new FsyncLatency();
  private steppedDownMs = Number.NEGATIVE_INFINITY;

  constructor(options: MemberAgentOptions) {
    this.options = options;
  }

  start(store: ReplicatedStore): void {
    this.store = store;
    this.running = this.run(store);
  }

  /** Whether the volume is known to be empty or to hold the log of this order book. Only then may the member serve. */
  get hasOwnLog(): boolean {
    return this.logVerdict === 'Own';
  }

  /** Returns the reason why this member is not ready for clients, or undefined if it is ready. */
  readiness(): string | undefined {
    if (this.isSurplus) return 'this member is being removed because the order book is scaling down';
    if (this.logVerdict === 'Foreign') return FOREIGN_LOG;
    return this.store?.log.failure?.message;
  }

  async stop(): Promise<void> {
    this.stopping.abort();
    await this.running;
  }

  private async run(store: ReplicatedStore): Promise<void> {
    const { clock, log } = this.options;
    const { signal } = this.stopping;
    // A reconcile before the sidecar has connected would fail, and delay the member's start by a whole interval.
    await until(clock, { limitMs: BUSY_MS, everyMs: 20 }, async () => store.log.isConnected || signal.aborted);
    while (!signal.aborted && store.log.failure === undefined) {
      let isSettled = false;
      try {
        isSettled = (await this.reconcile(store)) && this.isGateSettled;
        if (this.failures >= 3) log.info({ recovered: 'membership' }, 'reconciled the Raft membership');
        this.failures = 0;
      } catch (error) {
        // Occasional failures are expected, for example while the sidecar starts or when two writes conflict.
        this.failures++;
        if (this.failures === 3)
          log.warn({ err: error, failing: 'membership' }, 'cannot reconcile the Raft membership; retrying');
      }
      const settledMs = store.log.isLeading ? LEADER_MS : FOLLOWER_MS;
      const next = clock.monotonic() + (isSettled ? settledMs : BUSY_MS);
      do await pause(clock, BUSY_MS, signal).catch(() => undefined);
      while (!signal.aborted && clock.monotonic() < next && !(await this.hasMembershipChanged(store.log)));
    }
  }

  /**
   * Returns whether the membership has changed since the last reconcile. This member and a new one cannot vote for each
   * other until this member knows the new one's key, and the next election may depend on that vote.
   */
  private async hasMembershipChanged(quorum: ReplicatedLog): Promise<boolean> {
    const status = await this.readStatus(quorum).catch(() => undefined);
    return status !== undefined && compositionOf(status) !== this.composition;
  }

  private async readStatus(quorum: ReplicatedLog): Promise<LogStatus | undefined> {
    const status = await quorum.ask({ do: 'status' });
    if (status !== undefined) this.fsync.observe(status, this.options.clock.monotonic());
    return status;
  }

  /** Reconciles once, and resolves to whether there is nothing left to do. */
  private async reconcile(store: ReplicatedStore): Promise<boolean> {
    const { registry, keys, gate, version, region } = this.options;
    const { log: quorum, isOpen } = store;
    const status = await this.readStatus(quorum);
    if (status === undefined) return false;
    const { member: id, members, leader, last, committed, told } = status;
    const composition = compositionOf(status);
    const isLeaderless = leader === '' && last > 0;
    const volume = { pin: keys.pin, id, hasLog: last > 0, logId: status.log, version, region };
    if (!this.hasOwnLog && !(await this.admitVolume(status, volume))) return false;
    const own = {
      ...volume,
      follows: isOpen && leader !== '' && committed - told < LATE_ENTRIES,
      logPosition: isLeaderless ? { term: status.lastTerm, index: last } : undefined,
      knownVoters: isLeaderless ? members?.flatMap(({ member, votes }) => (votes ? [member] : [])) : undefined,
      sequence: BigInt(quorum.lastSequence),
      diskUsed: await keys.diskUsed(),
      fsyncMs: this.fsync.medianMs,
      fingerprints: String(store.fingerprints),
      gate: gate?.report(store.exchange.sequence),
    };
    const found = await this.observingOutage(registry.publish(own).then(() => registry.read(idsOf(status))));
    const verdict = judgeLog(status, found);
    if (verdict.type === 'Foreign' && found.logId !== undefined) {
      this.logVerdict = 'Foreign';
      quorum.failPermanently(FOREIGN_LOG);
      return false;
    }
    if (verdict.type === 'Own' && verdict.adopt !== undefined) {
      await quorum.ask({ do: 'identify', log: verdict.adopt });
      return false;
    }
    if (found.gate !== undefined) await gate?.observe(found.gate);
    // A member that waits for the backup pod, or whose pause the operator has yet to see, must keep polling.
    this.isGateSettled = gate === undefined || (gate.isSettled && isPublished(own.gate, found.gate));
    if (found.isPartial === true) keys.add(found.pins, found.readers);
    else keys.use(found.pins, found.readers);
    this.composition = composition;
    this.isSurplus = !found.isWanted;
    const divergedAt = divergesAt(id, found.members);
    if (divergedAt !== undefined) {
      quorum.failPermanently(`The local state diverged from that of the majority at log entry ${divergedAt}`);
      await registry.publish({ ...own, follows: false, divergedAt });
      return false;
    }
    if ((members ?? []).length === 0) {
      if (mayBootstrap(id, found)) await this.bootstrap(quorum, id);
      return false;
    }
    if (mayRecoverQuorum(status, found)) {
      if (isOpen && !store.isAdmitting) {
        quorum.failPermanently('The accepted data loss requires skipping IDs, which a member does when it starts');
        return false;
      }
      this.options.log.warn({ member: id, last }, 'recovering from the lost quorum as the only voter');
      const logId = recoveredLogId(this.newId(), status);
      await registry.recordLog(logId);
      await quorum.ask({ do: 'identify', log: logId });
      await quorum.ask({ do: 'recover', member: id });
      return false;
    }
    // A leader whose store is not open yet may still be importing a journal into the replicated log.
    if (leader !== id || !isOpen) return own.follows;
    const successor = await this.takeSuccessor(status, found);
    if (successor === undefined) return this.lead(quorum, status, found);
    if (successor !== id) await this.switchOver(quorum, successor);
    return false;
  }

  /**
   * Resolves to whether the volume is empty or holds the order book's log. Otherwise it reports only which volume this is,
   * so that no other member draws a conclusion from its state.
   */
  private async admitVolume(status: LogStatus, volume: VolumeReport): Promise<boolean> {
    const { registry, keys, log } = this.options;
    const { type } = judgeLog(status, await this.observingOutage(registry.read([status.member])));
    if (type === 'Foreign' && type !== this.logVerdict)
      log.error({ logId: status.log }, `${FOREIGN_LOG}. The Ready condition of the OrderBook has the remedy.`);
    this.logVerdict = type;
    if (type === 'Own') return true;
    // Without pins, the sidecar connects to no other member, whichever release that runs.
    if (type === 'Foreign') keys.use([]);
    const state = { follows: false, sequence: 0n, fingerprints: '', diskUsed: await keys.diskUsed() };
    await registry.publish({ ...volume, ...state, hasForeignLog: type === 'Foreign' || undefined });
    return false;
  }

  private observingOutage(view: Promise<MembershipView>): Promise<MembershipView> {
    return view.catch((error: unknown) => {
      if (!isConflict(error)) this.options.gate?.observeOutage();
      throw error;
    });
  }

  private newId(): string {
    return this.options.newId?.() ?? randomBytes(8).toString('hex');
  }

  /**
   * Returns the member to transfer leadership to, on request or because this node is suspect. The attempt is recorded
   * first, so that a transfer that keeps failing does not keep pausing orders.
   */
  private async takeSuccessor(status: LogStatus, found: MembershipView): Promise<string | undefined> {
    const { clock, registry } = this.options;
    const requested = switchoverTarget(status, found);
    if (requested !== undefined) {
      await registry.clearSwitchover();
      return requested;
    }
    const healthy = healthySuccessor(status, found);
    if (healthy === undefined || clock.monotonic() - this.steppedDownMs < STEP_DOWN_MS) return undefined;
    this.steppedDownMs = clock.monotonic();
    return healthy;
  }

  private async switchOver(quorum: ReplicatedLog, member: string): Promise<void> {
    const { log } = this.options;
    log.info({ member }, 'transferring leadership');
    await quorum
      .ask({ do: 'transfer', member })
      .catch((error: unknown) => log.warn({ err: error, member }, 'cannot transfer leadership'));
  }

  private async bootstrap(quorum: ReplicatedLog, id: string): Promise<void> {
    const { registry, log } = this.options;
    const logId = this.newId();
    await registry.bootstrap(id, logId);
    await quorum.ask({ do: 'identify', log: logId });
    await quorum.ask({ do: 'bootstrap' });
    log.info({ member: id }, 'bootstrapped the replicated log');
  }

  private async lead(quorum: ReplicatedLog, first: LogStatus, view: MembershipView): Promise<boolean> {
    const { registry, log } = this.options;
    // A log of release 1.0.0 gets its ID here. Each member, including this one, then takes it from the Lease.
    const logId = first.log ?? view.logId ?? this.newId();
    let found = { ...view, logId };
    let status: LogStatus | undefined = first;
    while (status !== undefined) {
      // Publish the membership before each change, so that a pod that is in the Raft configuration is not deleted.
      await registry.publishQuorum(status.members ?? [], logId);
      const change = nextChange(status, found);
      if (change === undefined) return status === first && first.log === logId && isComplete(found);
      log.info(change, 'changing the Raft membership');
      if (change.do === 'add') {
        // A member that was removed earlier has left a report, but its pod may not be running. As a voter, it could
        // block the quorum.
        registry.expireReport(change.member);
        const members = found.members.map((one) =>
          one.id === change.member ? { ...one, follows: false, isLost: false } : one,
        );
        found = { ...found, members };
      }
      await quorum.ask(change);
      // After transferring leadership, this member can make no more changes.
      if (change.do === 'transfer') break;
      status = await quorum.ask({ do: 'status' });
    }
    return false;
  }
}

/** Whether the member's last report shows the state that a settled gate has after reading `view`. */
function isPublished(report: GateReport | undefined, view: GateView | undefined): boolean {
  return report?.checkRequest === undefined && report?.paused?.id === view?.pause;
}

function idsOf({ members }: LogStatus): string[] {
  return (members ?? []).map(({ member }) => member);
}

function compositionOf(status: LogStatus): string {
  return idsOf(status).join();
}

/**
 * Returns whether all desired members have registered and none is still catching up. If not, another membership change
 * may be needed soon.
 */
function isComplete({ members, wanted }: MembershipView): boolean {
  return members.length >= wanted && members.every(({ follows, isLost }) => follows || isLost);
}
