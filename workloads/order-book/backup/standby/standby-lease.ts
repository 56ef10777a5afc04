import { isPatchApplied, leaderDirectives, leaderReport, type StandbyReport, type ValuesOf } from '@sluice/contract';
import { type KubeClient, Lease, type ObjectKey } from '@sluice/runtime/kube';

export interface StandbyDirectives extends ValuesOf<typeof leaderDirectives> {
  readonly isPromotionRequested: boolean;
  /** Whether the previous report, which may be from an earlier process, refused the request. */
  readonly wasRefused?: boolean | undefined;
}

/** Publishes the standby's state, and resolves to what the operator requires of it. */
export type ReportStandby = (report: StandbyReport) => Promise<StandbyDirectives>;

const timeout = { timeoutMs: 3_000 };

/** Reports through the leader Lease, which has no holder before the promotion. An unchanged report is not written. */
export function reportToLease(client: Pick<KubeClient, 'get' | 'replace'>, key: ObjectKey): ReportStandby {
  return async (report) => {
    const lease = await client.get(Lease, key, timeout);
    if (lease === undefined) throw new Error(`The operator has not created the Lease ${key.name} yet.`);
    const { annotations = {} } = lease.metadata;
    const changes = leaderReport.write({ standby: report });
    if (!isPatchApplied(annotations, changes)) {
      const metadata = { ...lease.metadata, annotations: { ...annotations, ...changes } };
      await client.replace(Lease, { ...lease, metadata }, timeout);
    }
    // The recovery ID starts with the OrderBook's UID. A Lease from a cluster backup names an earlier UID.
    const directives = leaderDirectives.read(lease);
    const isPromotionRequested = report.recoveryId.startsWith(`${directives.promote}-`);
    return { ...directives, isPromotionRequested, wasRefused: leaderReport.read(lease).standby?.isRefused };
  };
}
