/** Turns the conditions that the operator reports into findings. */
import { conditionSeverity } from '@sluice/api';
import type { Condition } from '@sluice/runtime';
import type { SluiceResource } from '../../inventory/resources.ts';
import { type Finding, notice, problem } from '../finding.ts';
import { adviceFor } from './next-steps.ts';

/**
 * - `root`: a cause that can also make pods fail.
 * - `pod`: a pod failure, which the pods themselves explain in more detail.
 * - `feature`: a failure of one feature, such as backups or a rollout.
 * - `symptom`: missing pods or a missing leader, with no cause given.
 * - `notice`: work in progress, or a weakness that is not a failure.
 */
type Role = 'root' | 'pod' | 'feature' | 'symptom' | 'notice';

/** These only repeat other conditions. */
const derivedTypes = ['Stalled', 'Reconciling', 'Hibernated'];
const derivedReasons = ['NotAccepted'];
/** Warnings of these types describe the configuration of a resource that works. */
const advisoryTypes = ['MembersSpread', 'Isolated', 'DrainLimited', 'PublishingDurable'];
/** Informational states of these types are the user's own settings, are implied by Ready, or are unrelated to health. */
const quietTypes = ['Authenticated', 'Isolated', 'PublishingSecure', 'PublishingDurable', 'Idle'];
const rootTypes = ['Accepted', 'LedgerRegressed', 'Diverged', 'LedgerPlaced'];
const rootReadyReasons = [
  'DataLost',
  'QuorumLost',
  'ForeignVolume',
  'RestoreUnverified',
  'DataLossAccepted',
  'PodRejected',
  'VolumeFull',
  'Fenced',
  'FenceMissing',
  'AlreadyPromoted',
  'StandbyFails',
  'StandbyStale',
  'StandbyUnconfirmed',
  'PromotionRefused',
  'EarlierHistory',
  'HistoryLost',
];

export function conditionOf({ status }: SluiceResource, type: string): Condition | undefined {
  return status?.conditions?.find((one) => one.type === type);
}

export function conditionFindings(resource: SluiceResource): Record<Role, Finding[]> {
  const findings: Record<Role, Finding[]> = { root: [], pod: [], feature: [], symptom: [], notice: [] };
  const conditions = resource.status?.conditions ?? [];
  for (const condition of conditions) {
    const { type, reason, lastTransitionTime: since } = condition;
    const message = [condition.message, ...(reason === 'RolloutAborted' ? failedGateLog(resource) : [])].join('\n');
    const isRepeated =
      !rootTypes.includes(type) && conditions.some((one) => rootTypes.includes(one.type) && one.reason === reason);
    const role =
      isRepeated || followsFromDemotion(conditions, condition) ? undefined : roleOf(resource.kind, condition);
    if (role === undefined) continue;
    const next = adviceFor(resource, condition, role === 'notice');
    findings[role].push(
      role === 'notice' ? notice(reason, message, next) : { ...problem(reason, message, next), since },
    );
  }
  return findings;
}

/** The backups of a demoted order book are meant to be fenced, and `Ready` already reports the demotion. */
function followsFromDemotion(conditions: readonly Condition[], { type, reason }: Condition): boolean {
  const isDemoted = conditions.some((one) => one.type === 'Ready' && one.reason === 'Demoted');
  return isDemoted && (reason === 'HistoryFenced' || (type === 'Transitioning' && reason === 'Demoted'));
}

function failedGateLog(resource: SluiceResource): string[] {
  const gates = resource.kind === 'AppDeployment' ? (resource.status?.lastRollout?.gates ?? []) : [];
  return gates.flatMap(({ log }) => log?.split('\n') ?? []).map((line) => `| ${line}`);
}

function roleOf(kind: string, condition: Condition): Role | undefined {
  const { type, reason } = condition;
  const severity = conditionSeverity(kind, condition);
  if (severity === 'ok' || derivedTypes.includes(type) || derivedReasons.includes(reason)) return undefined;
  if (severity === 'unavailable') return 'symptom';
  // An app that is not ready counts as a problem even while it is being adopted or deleted.
  if (severity === 'info' && type === 'Ready' && kind === 'AppDeployment' && condition.status !== 'True')
    return 'symptom';
  if (severity === 'info') return quietTypes.includes(type) || reason === 'NoVolume' ? undefined : 'notice';
  if (advisoryTypes.includes(type)) return 'notice';
  if (type === 'Ready') return kind === 'Backup' || rootReadyReasons.includes(reason) ? 'root' : 'pod';
  return rootTypes.includes(type) ? 'root' : 'feature';
}
