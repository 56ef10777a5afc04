import {
  backupDirectives,
  backupErrors,
  backupReport,
  type FenceCheck,
  type RestoreCheck,
  type RestoreCheckResult,
  type ValuesOf,
} from '@sluice/contract';
import type { ShutdownStep } from '@sluice/kit';
import { pause } from '@sluice/runtime/clock';
import type { Metrics } from '@sluice/runtime/telemetry';
import { errors, hasCode } from '../../errors.ts';
import type { Renewal } from '../../members/renewal.ts';
import type { FenceState } from '../archive.ts';
import { Archiver, type ArchiverOptions } from '../archiver.ts';
import { FenceWatch } from '../fencing/fence-watch.ts';
import type { backupMetrics } from '../metrics.ts';
import { isClaimed } from '../ownership/record.ts';
import { checkRestore, pendingCheck } from '../restore-check.ts';
import type { BookLeases, BookMembers } from './book-leases.ts';
import { LeaderTracker } from './leader-tracker.ts';
import {
  type Backups,
  backupAnnotations,
  healthAnnotations,
  type Problem,
  parseBackups,
  problemOf,
} from './lease-report.ts';

export interface LogConnection extends AsyncIterable<Buffer> {
  write?(line: string): void;
  destroy(): void;
}

export interface BackupServiceOptions extends ArchiverOptions {
  readonly leases: Pick<BookLeases, 'members' | 'report'>;
  /**
   * Connects to a member and reads its replicated log after index `entry`. The member's TLS key must match one of
   * `pins`.
   */
  readonly connect: (pod: string, entry: number, pins: ReadonlySet<string>) => Promise<LogConnection>;
  /** Opens a connection on which a member awaits a renewal of the lease. */
  readonly openRenewal: (pod: string, pins: ReadonlySet<string>) => Promise<Renewal>;
  /** Returns the time of the first scheduled snapshot after `timeMs`. */
  readonly dueAfter: (timeMs: number) => number;
  readonly metrics: Metrics<typeof backupMetrics>;
}

type Task = 'audit' | 'fences' | 'lease' | 'restore check' | 'report' | 'ship' | 'snapshot' | 'tidy';

/** The interval between log uploads, between Lease updates, and between checks for whether a snapshot is due. */
const STEP_MS = 5_000;
/** The interval between the steps of a check that a member or the operator waits for. */
const POLL_MS = 1_000;
const RENEW_MS = 10_000;
const TIDY_MS = 300_000;
const RETRY_MS = 15_000;
const RECONNECT_MS = 1_000;
/** The backups are reported as unhealthy when a command has waited this long to be archived. */
const MAX_LAG_MS = 40_000;
/**
 * A margin that is subtracted from the time of the leader's report, because commands with an earlier timestamp may not
 * have been committed yet.
 */
const IN_FLIGHT_MS = 1_000;
const noMembers: BookMembers = { pods: [], pins: new Set(), fingerprints: [], sequence: 0, renewedMs: undefined };

/**
 * Runs the backups of one order book as independent loops that read the replicated log, upload it, take snapshots,
 * merge and prune old objects, and report status in a Lease. Every failure is retried. The reporting loop never
 * accesses the backup target, so it keeps working when the others hang.
 */
export class BackupService {
  private readonly options: BackupServiceOptions;
  private readonly leader: LeaderTracker;
  private readonly fences: FenceWatch;
  private restoreCheck: RestoreCheck | undefined;
  private restoreChecked: RestoreCheckResult | undefined;
  private archiver: Archiver | undefined;
  /** The backup state that the Lease held when this process started. */
  private inherited: Backups | undefined;
  private members = noMembers;
  /** The location of the backup target that the operator named when this process started. */
  private location: string | undefined;
  /** The last check in the Lease. Its histories outlive the members' volumes. */
  private lastCheck: FenceCheck | undefined;
  private directives: ValuesOf<typeof backupDirectives> = backupDirectives.decode({});
  private isFollowing = false;
  /** Whether a client waits for a command that no upload has taken yet, and whether `expedite` is running. */
  private isAwaited = false;
  private isExpediting = false;
  /** Whether a result is waiting that the members or the operator have requested. */
  private hasNews = false;
  private connection: LogConnection | undefined;
  private readonly problems = new Map<Task, Problem>();
  private reportedMs: number;
  private renewedMs = Number.NEGATIVE_INFINITY;
  /** The log index that the connection to a member has reached, and when it last advanced or was opened. */
  private followed = { entry: 0, atMs: 0 };
  /** When the archiver was last ready to take a snapshot. */
  private readyMs = 0;
  private readonly stopping = new AbortController();
  private readonly loops: Promise<void>[] = [];

  private constructor(options: BackupServiceOptions) {
    this.options = options;
    this.leader = new LeaderTracker(options.clock);
    this.fences = new FenceWatch(options.archive, options.clock);
    this.reportedMs = options.clock.monotonic();
    // Initialize each failure counter to 0, because Prometheus computes no rate for a new series until it changes
    // again.
    for (const code of Object.values(backupErrors)) options.metrics.failures.inc({ code }, 0);
    Object.assign(options.metrics.sequence, { collect: () => this.measure() });
  }

  /**
   * Starts the service in the background and returns immediately. An unavailable backup target or a missing Secret is
   * reported through the Lease.
   */
  static start(options: BackupServiceOptions): BackupService {
    const service = new BackupService(options);
    service.repeat('report', POLL_MS, () => service.reportIfDue());
    return service;
  }

  /**
   * The reason why the backup Lease is out of date, which fails the readiness probe, or undefined if it is current.
   * Other problems leave the pod ready, because a StatefulSet does not replace an unready pod when its configuration is
   * corrected.
   */
  get readinessProblem(): string | undefined {
    if (this.options.clock.monotonic() - this.reportedMs < MAX_LAG_MS) return undefined;
    return this.problems.get('report')?.message ?? 'The backup Lease is out of date.';
  }

  /**
   * The shutdown step, which uploads the commands received so far and reports them. It does not wait for snapshots and
   * merges, because they are safe to interrupt.
   */
  readonly stopStep: ShutdownStep = {
    name: 'backups',
    run: async () => {
      this.stopping.abort();
      this.connection?.destroy();
      this.archiver?.close();
      // A full lease gives the next backup pod the most time to start.
      const renewal = this.renewLease().catch(() => undefined);
      const departure = this.recordDeparture();
      // Do not fail the shutdown because the history is diverged or closed. A retry would not succeed either.
      await this.archiver
        ?.flush()
        .catch(
          (error) =>
            hasCode(error, errors.backupDiverged, errors.backupFenced, errors.backupSuperseded) ||
            Promise.reject(error),
        );
      await Promise.all([this.reportLast(), renewal, departure]);
    },
  };

  /** Resolves when every loop has ended after `stopStep`. */
  async ended(): Promise<void> {
    await Promise.all(this.loops);
  }

  private repeat(task: Task, intervalMs: number, step: () => Promise<unknown>): void {
    const { clock } = this.options;
    const { signal } = this.stopping;
    const loop = async (): Promise<void> => {
      while (!signal.aborted) {
        let waitMs = intervalMs;
        try {
          await step();
          this.problems.delete(task);
        } catch (error) {
          this.failed(task, error as Error);
          waitMs = task === 'snapshot' ? RETRY_MS : Math.max(intervalMs, STEP_MS);
        }
        await pause(clock, waitMs, signal).catch(() => undefined);
      }
    };
    this.loops.push(loop());
  }

  private async ship(): Promise<void> {
    // The history is complete, and an upload would report its closing as a failure.
    if (this.directives.close === this.options.archive.history) return;
    if (this.archiver !== undefined) {
      await this.archiver.flush();
      // Members whose log may not continue the backups must not take the sequence number for one of their own.
      if (this.archiver.isReady) this.connection?.write?.(`archived ${this.archiver.confirmedSequence}\n`);
      return;
    }
    const onAwaited = (): void => void this.expedite();
    const onFailure = (error: Error): void => this.count(error, true);
    const isWriter = (state: FenceState): boolean => this.isWriter(state);
    const archiver = await Archiver.open({ ...this.options, onFailure, onAwaited, isWriter }, this.inherited);
    if (this.stopping.signal.aborted) return;
    this.archiver = archiver;
    archiver.kept = this.directives.keptSnapshots;
    this.readyMs = this.options.clock.monotonic();
    this.loops.push(this.follow(archiver));
    this.repeat('snapshot', STEP_MS, () => this.snapshotIfDue(archiver));
    this.repeat('tidy', TIDY_MS, () => archiver.tidy());
    this.repeat('audit', STEP_MS, () => archiver.auditIfChanged());
  }

  /** A fence can be removed, or be lost with the record. */
  private isWriter({ entry, isReplaced }: FenceState): boolean {
    const { members, lastCheck } = this;
    if (isReplaced || members.wasReplaced === true || lastCheck?.writer?.fencedFolder !== undefined) return false;
    const hasStandby = members.knowsStandby === true || lastCheck?.hasStandby === true;
    return !hasStandby || (isClaimed(entry) && entry.isLost !== true);
  }

  /** Uploads without waiting for the next step. After a failure, that step retries and reports. */
  private async expedite(): Promise<void> {
    this.isAwaited = true;
    if (this.isExpediting) return;
    this.isExpediting = true;
    while (this.isAwaited && !this.problems.has('ship')) {
      this.isAwaited = false;
      await this.ship().catch(() => undefined);
    }
    this.isExpediting = false;
  }

  private async follow(archiver: Archiver): Promise<void> {
    const { clock, connect, log } = this.options;
    const { signal } = this.stopping;
    while (!signal.aborted) {
      for (const pod of this.members.pods) {
        if (signal.aborted) return;
        const { entry } = archiver;
        try {
          this.connection = await connect(pod, entry, this.members.pins);
          this.followed = { entry, atMs: clock.monotonic() };
          this.isFollowing = true;
          // Skip this connection if the local copy of the order book was rebuilt while connecting, which changes the
          // entry to start from.
          if (!signal.aborted && entry === archiver.entry) await archiver.follow(this.connection);
        } catch (error) {
          if (!signal.aborted) log.debug({ err: error, pod }, 'cannot follow the log of this member');
        }
        this.isFollowing = false;
        this.connection?.destroy();
      }
      if (this.problems.get('ship')?.code === errors.backupDiverged.code) return;
      await pause(clock, RECONNECT_MS, signal).catch(() => undefined);
    }
  }

  private async snapshotIfDue(archiver: Archiver): Promise<void> {
    const { clock, dueAfter } = this.options;
    const hasNewKey = await archiver.hasNewKey();
    if (!archiver.isReady) return;
    const { snapshots, takenMs = 0 } = archiver.backups;
    // A standby can be promoted as soon as there is a snapshot, so a volume must first record the history.
    // A lost history is exempt, because its undo needs a snapshot and it confirms no standby.
    const isUnrecorded =
      this.members.lineage?.includes(this.options.archive.path) === false && !this.fences.isHistoryLost;
    if (archiver.backups.range === undefined && (isUnrecorded || !this.fences.mayStartHistory)) return;
    const requests = this.leader
      .fulfillable(archiver.exchange.sequence)
      .filter((uid) => !snapshots.some((record) => record.requests.includes(uid)));
    const isNeeded = archiver.needsSnapshot || archiver.isVerifying || hasNewKey || requests.length > 0;
    if (!isNeeded && clock.now() < dueAfter(takenMs)) return;
    try {
      await archiver.backUp(requests);
    } finally {
      // Reconnect if the local copy of the order book is being rebuilt, because it needs the log from the beginning.
      if (!archiver.isReady) this.connection?.destroy();
    }
  }

  /** Reports more often while a member starts, because it accepts no command until the fences have been checked. */
  private async reportIfDue(): Promise<void> {
    const isUrgent = this.hasNews || !this.isFollowing || this.members.isMemberWaiting === true;
    if (isUrgent || this.options.clock.monotonic() - this.reportedMs >= STEP_MS) await this.report();
  }

  private async report(): Promise<void> {
    const { clock, leases, archive } = this.options;
    this.hasNews = false;
    const health = this.health();
    const lostAtMs = Math.max(this.fences.lostAtMs ?? 0, this.archiver?.lostAtMs ?? 0);
    const annotations = await leases.report({
      ...this.fences.annotations(),
      ...backupReport.write({ restoreChecked: this.restoreChecked, lostAtMs: lostAtMs || undefined }),
      ...(health !== undefined && healthAnnotations(health)),
      ...(this.archiver !== undefined && backupAnnotations(archive.history, this.archiver.backups)),
    });
    this.members = await leases.members();
    this.location ??= this.members.backupLocation;
    this.reportedMs = clock.monotonic();
    this.directives = backupDirectives.decode(annotations);
    const { requests = [], restoreCheck } = this.directives;
    this.lastCheck = backupReport.decode(annotations).fenceCheck ?? this.lastCheck;
    this.leader.observe(this.members, requests);
    if (this.archiver !== undefined) this.compare(this.archiver);
    this.restoreChecked ??= backupReport.decode(annotations).restoreChecked;
    this.restoreCheck = pendingCheck(restoreCheck, this.restoreChecked);
    if (this.inherited !== undefined) return;
    this.inherited = parseBackups(annotations);
    this.repeat('ship', STEP_MS, () => this.ship());
    this.repeat('fences', POLL_MS, () => this.checkFences());
    this.repeat('lease', POLL_MS, async () => clock.monotonic() - this.renewedMs < RENEW_MS || this.renewLease());
    this.repeat('restore check', STEP_MS, () => this.checkRestore());
  }

  private async checkFences(): Promise<void> {
    const { members, lastCheck, fences } = this;
    const lineage = [...(lastCheck?.folders ?? []), ...(members.lineage ?? [])];
    // The undo of a promotion restores a snapshot, which must not wait for the next housekeeping pass.
    if (fences.isHistoryLost) await this.archiver?.audit();
    // Without a quorum, no member starts and reports its data.
    const { survivorSequence } = this.directives;
    const dataSequence = survivorSequence === undefined ? members.dataSequence : Number(survivorSequence);
    const questions = { ...this.directives, ...members, lineage, lastCheck, dataSequence };
    if (await fences.check(questions)) this.hasNews = true;
    if (fences.recordProblem !== undefined) throw fences.recordProblem;
  }

  /** It uses the members that were last read, so it works while the API server is unavailable. */
  private async renewLease(): Promise<void> {
    const { clock, openRenewal } = this.options;
    const { pods, pins } = this.members;
    if (this.fences.leased === undefined) return;
    const opened = await Promise.all(pods.map((pod) => openRenewal(pod, pins).catch(() => undefined)));
    const renewals = opened.filter((one) => one !== undefined);
    // Without a member, the lease must expire, so that the standby can be promoted.
    if (renewals.length === 0) return;
    let seconds: number | undefined;
    try {
      const lease = await this.fences.writer.renew(this.fences.leased ?? []);
      seconds = lease && (lease.timeoutSeconds ?? 0);
      this.renewedMs = clock.monotonic();
    } finally {
      for (const renewal of renewals) renewal.end(seconds);
    }
  }

  /** If the order book continues without this target, a recovery from it must not assume that it has every withdrawal. */
  private async recordDeparture(): Promise<void> {
    const { leases, log } = this.options;
    try {
      if (this.location !== undefined && (await leases.members()).backupLocation !== this.location)
        await this.fences.writer.leave();
    } catch (error) {
      log.warn({ err: error }, 'cannot record whether the order book leaves its backup target');
    }
  }

  private async checkRestore(): Promise<void> {
    const { restoreCheck: check } = this;
    if (check === undefined) return;
    this.restoreChecked = await checkRestore(this.options.archive, check);
    this.restoreCheck = undefined;
    this.hasNews = true;
  }

  /** The operator compares this report with the last command of an order book that hibernates. */
  private async reportLast(): Promise<void> {
    const { archive, leases, log } = this.options;
    if (this.archiver === undefined) return;
    // Wait for the reporting loop, whose last write would conflict with this one.
    await this.loops[0];
    await leases
      .report(backupAnnotations(archive.history, this.archiver.backups))
      .catch((error) => log.warn({ err: error }, 'cannot report the last archived command'));
  }

  /**
   * Checks the backups and the local copy of the order book against the sequence number and state hashes that the
   * members report.
   */
  private compare(archiver: Archiver): void {
    const { sequence, renewedMs, fingerprints } = this.members;
    const { sequence: archived } = archiver.backups;
    archiver.kept = this.directives.keptSnapshots;
    if (this.leader.isRolledBack(archived)) {
      archiver.diverge(`the leader is at command ${sequence}, but the backups reach command ${archived}`);
    }
    if (renewedMs !== undefined) archiver.observe({ sequence, timeMs: renewedMs - IN_FLIGHT_MS });
    const nowMs = this.options.clock.monotonic();
    if (archiver.isReady) this.readyMs = nowMs;
    if (archiver.entry !== this.followed.entry) this.followed = { entry: archiver.entry, atMs: nowMs };
    const isStuck = nowMs - this.followed.atMs >= MAX_LAG_MS && this.health() === noMember;
    // Close the connection so that `follow` tries the next member.
    if (archiver.compareWith(fingerprints) || isStuck) this.connection?.destroy();
  }

  private get backups(): Backups {
    return this.archiver?.backups ?? this.inherited ?? { sequence: 0, snapshots: [] };
  }

  /** Returns the health of the backups, or undefined while the archive is being opened and no problem is known. */
  private health(): Problem | 'ok' | undefined {
    const { archiver, problems } = this;
    const failure = problems.get('ship') ?? problems.get('snapshot') ?? problems.get('fences') ?? problems.get('lease');
    if (failure !== undefined) return failure;
    if (archiver?.isReady === false && this.options.clock.monotonic() - this.readyMs >= MAX_LAG_MS) return noMember;
    const { sequence } = this.backups;
    const lag = this.leader.lag(sequence);
    if (lag.ms < MAX_LAG_MS) return archiver && 'ok';
    if (archiver !== undefined && archiver.exchange.sequence < lag.sequence) return noMember;
    const message = `Commands after ${sequence} have been waiting for more than ${MAX_LAG_MS / 1_000} s to be written to ${this.options.archive.description}. Check that the backup target responds.`;
    return { code: errors.backupUnavailable.code, message };
  }

  private failed(task: Task, error: Error): void {
    if (this.stopping.signal.aborted) return;
    this.count(error, this.problems.get(task)?.message !== error.message);
    this.problems.set(task, problemOf(error));
  }

  private count(error: Error, isNew: boolean): void {
    this.options.metrics.failures.inc({ code: problemOf(error).code });
    if (isNew) this.options.log.error({ err: error }, 'a backup operation failed');
  }

  private measure(): void {
    const { metrics } = this.options;
    const { sequence, takenMs = 0, verifiedMs = 0, restoreMs = 0, range } = this.backups;
    const newest = Math.max(this.leader.sequence, this.archiver?.exchange.sequence ?? 0);
    this.leader.noteSequence(newest);
    metrics.sequence.set(sequence);
    metrics.lag.set(Math.max(0, newest - sequence));
    metrics.lagSeconds.set(this.leader.lag(sequence).ms / 1_000);
    metrics.gaps.set(range?.gaps ?? 0);
    metrics.objects.set(this.archiver?.objects ?? 0);
    metrics.taken.set(takenMs / 1_000);
    metrics.verified.set(verifiedMs / 1_000);
    metrics.restoreSeconds.set(restoreMs / 1_000);
  }
}

const noMember: Problem = {
  code: errors.backupNoMember.code,
  message:
    'The backup pod cannot read the latest commands from any member. Check that the members are ready and reachable.',
};
