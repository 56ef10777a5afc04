import { isPatchApplied, leaderDirectives, leaderReport, type StandbyReport } from '@sluice/contract';
import { type KubeClient, Lease } from '@sluice/runtime/kube';

/** Publishes the standby's state, and resolves to whether its promotion is requested. */
export type ReportStandby = (report: StandbyReport) => Promise<boolean>;

const timeout = { timeoutMs: 3_000 };

/** Reports through the leader Lease, which has no holder before the promotion. An unchanged report is not written. */
export function reportToLease(
  client: Pick<KubeClient, 'get' | 'replace'>,
  namespace: string,
  name: string,
): ReportStandby {
  return async (report) => {
    const lease = await client.get(Lease, { namespace, name }, timeout);
    if (lease === undefined) throw new Error(`The operator has not created the Lease ${name} yet.`);
    const { annotations = {} } = lease.metadata;
    const changes = leaderReport.write({ standby: report });
    if (!isPatchApplied(annotations, changes)) {
      const metadata = { ...lease.metadata, annotations: { ...annotations, ...changes } };
      await client.replace(Lease, { ...lease, metadata }, timeout);
    }
    // The recovery ID starts with the OrderBook's UID. A Lease from a cluster backup names an earlier UID.
    const { promote } = leaderDirectives.read(lease);
    return promote !== undefined && report.recoveryId.startsWith(`${promote}-`);
  };
}
