import {
  type AnnotationPatch,
  type Annotations,
  backupName,
  backupReport,
  isIdentifier,
  isPatchApplied,
  leaderDirectives,
  leaderReport,
  MAX_MEMBERS,
  memberName,
  memberReport,
  patchAnnotations,
  type ValuesOf,
} from '@sluice/contract';
import type { Clock } from '@sluice/runtime/clock';
import { isConflict, type KubeClient, Lease } from '@sluice/runtime/kube';
import type { FenceQuestions } from '../fencing/fence-watch.ts';
import { isoOf } from '../range.ts';
import type { LeaderReport } from './leader-tracker.ts';

export interface BookLeasesOptions {
  readonly client: Pick<KubeClient, 'get' | 'replace'>;
  readonly clock: Clock;
  readonly namespace: string;
  readonly book: string;
  /** Name of this pod. */
  readonly pod: string;
  /** The pin (hash) of this process's TLS key, which the members use to authorize its connections. */
  readonly pin: string;
}

/** What the members report in their Leases. */
export interface BookMembers extends LeaderReport, FenceQuestions {
  /** The members' pod names, with the leader last, so that the backup pod prefers to read the log from a follower. */
  readonly pods: readonly string[];
  readonly pins: ReadonlySet<string>;
  /** The state hashes that the members report, each in the format of `Fingerprints.toString`. */
  readonly fingerprints: readonly string[];
  /** Whether a member rejects commands until the fences have been checked. */
  readonly isMemberWaiting?: boolean;
  /** See `leaderDirectives`. */
  readonly backupLocation?: string | undefined;
}

const TIMEOUT_MS = 3_000;

/** The Leases through which the backup pod, the members and the operator communicate. Methods reject if the API server is unavailable. */
export class BookLeases {
  private readonly options: BookLeasesOptions;

  constructor(options: BookLeasesOptions) {
    this.options = options;
  }

  async members(): Promise<BookMembers> {
    const { book } = this.options;
    const leader = await this.read(`${book}-leader`);
    if (leader === undefined) throw new Error(`The operator has not created the Lease ${book}-leader yet.`);
    const { members, sequence } = leaderReport.read(leader);
    // Before the leader has listed the members, as in a recreated Lease, any of the desired ones may hold data.
    const directives = leaderDirectives.read(leader);
    const wanted = Math.min(MAX_MEMBERS, directives.wanted || 1);
    const known = members ?? Array.from({ length: wanted }, (_, ordinal) => memberName(book, ordinal));
    const { holderIdentity: holder, renewTime } = leader.spec ?? {};
    const pods = [...known.filter((pod) => pod !== holder), ...known.filter((pod) => pod === holder)];
    const leases = await Promise.all(pods.map((pod) => this.read(pod)));
    const reports = leases.map((lease) => memberReport.read(lease));
    const started = reports.filter(({ hasOwnData, checkRequest }) => hasOwnData === true || isIdentifier(checkRequest));
    return {
      pods,
      pins: new Set(reports.flatMap(({ pin }) => pin ?? [])),
      fingerprints: reports.flatMap(({ fingerprints }) => fingerprints ?? []),
      lineage: reports.flatMap(({ lineage }) => lineage ?? []),
      checkRequests: reports.map((report) => report.checkRequest ?? report.renewalRequest).filter(isIdentifier),
      isMemberWaiting: reports.some(({ checkRequest }) => checkRequest !== undefined),
      wasReplaced: reports.some(({ fencedLocation }) => fencedLocation !== undefined),
      hasOwnData: reports.some(({ hasOwnData }) => hasOwnData === true),
      knowsStandby: reports.some(({ knowsStandby }) => knowsStandby === true),
      backupLocation: directives.backupLocation,
      bootstrappedFrom: directives.bootstrappedFrom,
      stop: stopOf(reports, directives.pause),
      timeoutSeconds: enforcedTimeout(reports),
      isRecovered: directives.isRecovered,
      dataSequence: started.length === 0 ? undefined : Math.max(...started.map((one) => Number(one.sequence ?? 0))),
      isRunning: started.some(({ checkRequest }) => checkRequest === undefined),
      sequence: Number(sequence ?? 0),
      renewedMs: sequence === undefined ? undefined : Date.parse(renewTime ?? '') || undefined,
    };
  }

  /**
   * Writes this process's key pin and `changes` to the annotations of the backup Lease. Resolves
   * to the previous annotations.
   */
  async report(changes: AnnotationPatch): Promise<Annotations> {
    const { client, clock, book, pod, pin } = this.options;
    const lease = await this.read(backupName(book));
    if (lease === undefined) throw new Error(`The operator has not created the Lease ${backupName(book)} yet.`);
    const { annotations: before = {} } = lease.metadata;
    const patch = { ...changes, ...backupReport.write({ pin }) };
    if (isPatchApplied(before, patch)) return before;
    // metav1.MicroTime requires six fractional digits.
    const renewTime = isoOf(clock.now()).replace('Z', '000Z');
    const annotations = patchAnnotations(before, patch);
    const spec = { ...lease.spec, holderIdentity: pod, renewTime };
    try {
      await client.replace(
        Lease,
        { ...lease, metadata: { ...lease.metadata, annotations }, spec },
        { timeoutMs: TIMEOUT_MS },
      );
    } catch (error) {
      // Ignore a conflict with the operator's update of the Lease, because the next report follows within seconds.
      if (!isConflict(error)) throw error;
    }
    return before;
  }

  private read(name: string): Promise<Lease | undefined> {
    const { client, namespace } = this.options;
    return client.get(Lease, { namespace, name }, { timeoutMs: TIMEOUT_MS });
  }
}

/** Returns the longest fence timeout of the members, or 0 if one has turned it off. Undefined unless all report one. */
function enforcedTimeout(reports: readonly ValuesOf<typeof memberReport>[]): number | undefined {
  const timeouts = reports.flatMap(({ fenceTimeoutSeconds }) => fenceTimeoutSeconds ?? []);
  if (timeouts.includes(0)) return 0;
  return timeouts.length > 0 && timeouts.length === reports.length ? Math.max(...timeouts) : undefined;
}

function stopOf(reports: readonly ValuesOf<typeof memberReport>[], id: string | undefined): FenceQuestions['stop'] {
  if (!isIdentifier(id) || reports.length === 0 || reports.some(({ paused }) => paused?.id !== id)) return undefined;
  return { id, sequence: Math.max(...reports.map(({ paused }) => Number(paused?.sequence))) };
}
