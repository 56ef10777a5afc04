import {
  currentTimeline,
  isLossAccepted,
  leaderReport,
  patchAnnotations,
  podOf,
  type ValuesOf,
} from '@sluice/contract';
import type { ShutdownStep } from '@sluice/kit';
import { type Clock, systemClock } from '@sluice/runtime/clock';
import { isConflict, type KubeClient, Lease } from '@sluice/runtime/kube';
import type { Logger } from '@sluice/runtime/telemetry';
import type { PublicationReport } from '../publishing/publication.ts';
import type { BookService } from './book-service.ts';
import type { VolumeUsage } from './volume-usage.ts';

const RENEW_MS = 2_000;
/** How often a follower checks whether it has become the leader and must report that. */
const POLL_MS = 250;
const DURATION_SECONDS = 6;

/** The state that a member reports through the leader Lease. */
interface MemberState {
  readonly sequence: number;
  readonly epoch: number;
  readonly publication: PublicationReport | undefined;
  readonly isVolumeFull?: boolean;
  readonly volume?: VolumeUsage | undefined;
  readonly caughtUp?: readonly string[] | undefined;
}

export interface LeaderLeaseOptions {
  readonly clock: Clock;
  readonly client: KubeClient;
  readonly log: Logger;
  readonly namespace: string;
  readonly lease: string;
  /** The pod name, which is used as the Lease's holder identity. */
  readonly identity: string;
  readonly version: string;
  readonly state: () => MemberState;
  /** Reports whether this member is the leader. Followers do not modify the Lease. */
  readonly leads: () => boolean;
  /** Has the location of the fenced backup history while this member rejects commands because of it. */
  readonly fence?: { readonly location: string | undefined } | undefined;
  /** Called with the Lease as it was read, before it is overwritten. */
  readonly beforeReport?: (lease: Lease) => void;
}

/**
 * Reports the current leader and its log position through the Lease `<book>-leader`. The Lease is used only for status
 * and liveness. Safety depends on the journal and its lock, so a missed renewal only makes the status stale.
 */
export class LeaderLease {
  private readonly options: LeaderLeaseOptions;
  private cancelTimer: () => void = () => undefined;
  private last: Promise<void> = Promise.resolve();
  private stopped = false;
  /** The last reported command sequence number, and when it was first seen. */
  private active: { readonly sequence: number; readonly atMs: number } | undefined;

  constructor(options: LeaderLeaseOptions) {
    this.options = options;
  }

  start(): void {
    const { clock, identity, leads } = this.options;
    const doesLead = leads();
    this.last = doesLead ? this.renew(identity) : Promise.resolve();
    void this.last.finally(() => {
      if (!this.stopped) this.cancelTimer = clock.setTimer(doesLead ? RENEW_MS : POLL_MS, () => this.start());
    });
  }

  /** Releases the Lease, so that the status immediately shows that there is no leader. */
  async stop(): Promise<void> {
    this.stopped = true;
    this.cancelTimer();
    await this.last;
    await this.renew('');
  }

  /** Attempts one compare-and-swap. After a conflict or an outage, the next renewal serves as the retry. */
  private async renew(holder: string): Promise<void> {
    const { clock, client, log, namespace, lease } = this.options;
    try {
      const read = await client.get(Lease, { namespace, name: lease }, { timeoutMs: RENEW_MS });
      // The operator creates the Lease, so that the pod needs no permission to create Leases.
      if (read === undefined) return void log.warn({ lease }, 'the operator has not created the leader Lease yet');
      // Do not release a Lease that this member does not hold.
      if (holder === '' && read.spec?.holderIdentity !== this.options.identity) return;
      this.options.beforeReport?.(read);
      await client.replace(Lease, this.next(read, holder, clock.now()), { timeoutMs: RENEW_MS });
    } catch (error) {
      const level = isConflict(error) ? 'debug' : 'warn';
      log[level]({ err: error, lease }, 'cannot renew the leader Lease; retrying');
    }
  }

  private next(read: Lease, holder: string, nowMs: number): Lease {
    const { identity, version, state, fence } = this.options;
    const { sequence, epoch, publication, isVolumeFull, volume, caughtUp } = state();
    if (this.active?.sequence !== sequence) this.active = { sequence, atMs: nowMs };
    const takesOver = read.spec?.holderIdentity !== identity && holder !== '';
    // metav1.MicroTime requires six fractional digits.
    const now = new Date(nowMs).toISOString().replace('Z', '000Z');
    const { uid, annotations } = read.metadata;
    const report = leaderReport.patch({
      sequence: BigInt(sequence),
      epoch: BigInt(epoch),
      version,
      ...(uid !== undefined && { leaseUid: uid }),
      activeAtMs: this.active?.atMs ?? nowMs,
      ...(isLossAccepted(annotations) && { timeline: currentTimeline(annotations) }),
      ...(volume !== undefined && { volumeBytes: volume.bytes, diskUsed: Math.round(100 * volume.used) }),
      // An undefined value removes the annotation, which may describe an earlier process.
      caughtUp,
      found: undefined,
      standby: undefined,
      fencedLocation: fence?.location,
      isVolumeFull: isVolumeFull || undefined,
      ...publicationFields(publication),
    });
    return {
      ...read,
      metadata: { ...read.metadata, annotations: patchAnnotations(annotations, report) },
      spec: {
        ...read.spec,
        holderIdentity: holder,
        leaseDurationSeconds: DURATION_SECONDS,
        renewTime: now,
        acquireTime: takesOver ? now : (read.spec?.acquireTime ?? now),
        leaseTransitions: (read.spec?.leaseTransitions ?? 0) + (takesOver ? 1 : 0),
      },
    };
  }
}

function publicationFields(publication: PublicationReport | undefined): ValuesOf<typeof leaderReport> {
  const { state, waiting, errorMessage, eventsAcknowledged } = publication ?? {};
  return {
    publishState: state,
    tradesWaiting: waiting === undefined ? undefined : BigInt(waiting),
    eventsAcknowledged: eventsAcknowledged === undefined ? undefined : BigInt(eventsAcknowledged),
    publishMessage: errorMessage,
    publishRisk: publication?.risk,
  };
}

function caughtUpPods(store: BookService['store']): string[] | undefined {
  const close = [...(store.followerLags?.() ?? [])].filter(([, entries]) => entries <= store.log.depth);
  return close.length === 0 ? undefined : close.map(([member]) => podOf(member));
}

/**
 * Starts reporting the service's state through the leader Lease, for use in a pod. Returns the step that releases the
 * Lease.
 */
export function startLeaderLease(
  { store, publication, isVolumeFull, volumeUsage }: BookService,
  options: Omit<LeaderLeaseOptions, 'clock' | 'leads' | 'state'>,
): ShutdownStep {
  const leader = new LeaderLease({
    ...options,
    clock: systemClock,
    leads: () => store.member?.leads ?? true,
    state: () => ({
      sequence: store.exchange.sequence,
      epoch: store.log.epoch,
      publication: publication(),
      isVolumeFull: isVolumeFull(),
      volume: volumeUsage(),
      caughtUp: caughtUpPods(store),
    }),
  });
  leader.start();
  return { name: 'lease', run: () => leader.stop() };
}
