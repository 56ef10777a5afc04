import { API_KEY_SECRET_KEY } from '@sluice/api';
import { memberReport } from '@sluice/contract';
import type { ConditionInput, Lease } from '@sluice/runtime';
import { degraded, readFaults } from '../../children/degraded.ts';
import { type Exposure, exposedThroughPolicy } from '../../children/exposure.ts';
import { hasPolicy, isolationOf } from '../../children/network-policy.ts';
import type { Explanation } from '../../framework/checks.ts';
import type { IdleState } from '../../framework/idle.ts';
import { setConditionsWithKstatus } from '../../framework/kstatus.ts';
import { upToDate } from '../../framework/release-channel.ts';
import { statefulConditions } from '../../framework/stateful-kind.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Model } from '../assess.ts';
import { backedUp, backupsIntact, backupVerified } from '../backup/conditions.ts';
import { fileJournalTemplate, replicatedLog } from '../file-journal/conversion.ts';
import { named } from '../members/pods.ts';
import { membersSpread } from '../members/spread.ts';
import { explainHibernated, isHibernating } from '../states/hibernated.ts';
import type { LiveState } from '../states/state.ts';
import { volumeSized } from '../volumes/condition.ts';
import { publishingDurable, publishingSecure } from './publishing.ts';
import { notReadyReasons, ready } from './ready.ts';
import { requestUnfulfilled } from './unfulfilled-requests.ts';

/** What the plan has derived from the state for more than the conditions. */
interface Derived {
  readonly explanation: Explanation;
  readonly exposure: Exposure;
  readonly idle: IdleState;
}

export function conditionsOf(model: Model, state: LiveState, { explanation, exposure, idle }: Derived) {
  const { book, image, throttled, nowMs } = model;
  const isolation = isolationOf(book);
  const rejection = state.phase === 'Rejected' ? state.rejection : undefined;
  const shared = { rejection, isolation, image, hasPolicy: hasPolicy(book, model.networkPolicy) };
  const own = [ready(model, state, explanation, exposure), volumeSized(model)];
  const hasBackups = hasBackupPod(model, state);
  // A stored condition of these types is removed while it does not apply.
  const optional: Record<string, ConditionInput | undefined> = {
    ReplicatedLog: replicatedLog(model),
    Degraded: degradedMembers(model),
    Transitioning: state.progress.transition.condition,
    Exposed: exposedThroughPolicy(exposure, isolation, book.spec.networkPolicy),
    MembersSpread: membersSpread(model),
    NodeSuspect: model.nodes.condition,
    Published: throttled.published,
    PublishingSecure: publishingSecure(book),
    PublishingDurable: publishingDurable(model, throttled.published),
    Hibernated: hibernated(model, state),
    RequestUnfulfilled: requestUnfulfilled(model, state),
    UpToDate: upToDate(book, model.channelState),
    BackedUp: hasBackups ? backedUp(model, isHibernating(state)) : undefined,
    BackupsIntact: hasBackups ? backupsIntact(model) : undefined,
    BackupVerified: hasBackups && book.spec.backup?.verify ? backupVerified(model) : undefined,
  };
  const common = statefulConditions(book, shared, 'trade for any account', own);
  const all = [...common, diverged(model.members), ...Object.values(optional), idle.condition];
  const current = all.filter((condition) => condition !== undefined);
  const kept = book.status?.conditions?.filter(({ type }) => !Object.hasOwn(optional, type) || optional[type]);
  return setConditionsWithKstatus(kept, current, notReadyReasons, { generation: book.metadata.generation ?? 1, nowMs });
}

/** The backup pod of a standby starts after the promotion. */
export function hasBackupPod({ book }: Model, { progress }: LiveState): boolean {
  return book.spec.backup !== undefined && progress.standby === undefined;
}

function hibernated(model: Model, state: LiveState): ConditionInput | undefined {
  const type = 'Hibernated';
  // While the spec is rejected, no pod is stopped or started.
  if (state.phase === 'Rejected') return model.book.status?.conditions?.find((stored) => stored.type === type);
  if (state.phase === 'Hibernated') return { type, status: 'True', ...explainHibernated(model, state.idleSinceMs) };
  if (state.progress.hibernatesInMs === undefined) return undefined;
  return { type, status: 'False', reason: 'InUse', message: 'The order book is not hibernated.' };
}

function degradedMembers({ book, pods, members, lease, statefulSet }: Model): ConditionInput | undefined {
  // A member with a file journal has no Lease of its own, and reports in the leader Lease.
  const leaseOf = (pod: string) => (fileJournalTemplate(statefulSet) === undefined ? named(members, pod) : lease);
  const leases = pods.map(({ metadata: { name } }) => [name, leaseOf(name)] as const);
  const condition = degraded(leases);
  const lacksRootSecret = leases.some(([, own]) => readFaults(own)?.includes('SLUICE_API_KEY_SECRET'));
  if (condition === undefined || book.spec.apiKeys === undefined || !lacksRootSecret) return condition;
  // A member knows only the file.
  const source = `Check the key ${API_KEY_SECRET_KEY} of Secret ${book.spec.apiKeys.secretName}.`;
  return { ...condition, message: truncateMessage(`${source} ${condition.message}`) };
}

/** Reports whether a member's state differs from that of the others. Undefined if no member reports on that. */
export function diverged(members: readonly Lease[]): ConditionInput | undefined {
  const type = 'Diverged';
  if (!members.some((member) => memberReport.has(member, 'divergedAt'))) return undefined;
  const divergent = members.filter((member) => memberReport.read(member).divergedAt !== undefined);
  if (divergent.length === 0) {
    const message = 'No member has diverged: all members compute the same state from the replicated log.';
    return { type, status: 'False', reason: 'MembersAgree', message };
  }
  const names = divergent.map(({ metadata }) => metadata.name).join(', ');
  const message = `The state of ${names} differs from that of the majority. A diverged member stops serving and restarts to rebuild its state.`;
  return { type, status: 'True', reason: 'MemberDiffers', message };
}
