import { conditionSeverity } from '@sluice/api';
import type { Condition, EventInput } from '@sluice/runtime';
import { truncateMessage } from '../sanitize-text.ts';

/** The conditions of one resource before and after a reconcile. */
export interface ConditionChange {
  readonly kind: string;
  readonly before: readonly Condition[] | undefined;
  readonly after: readonly Condition[] | undefined;
  /** Whether the operator is starting or replacing pods, which explains why some are unavailable. */
  readonly isRollingOut: boolean;
}

/** The kstatus conditions, which always repeat another condition. */
const SUMMARY_TYPES: readonly string[] = ['Reconciling', 'Stalled'];
/** The conditions whose reason other conditions repeat. */
const CAUSE_TYPES: readonly string[] = ['Accepted', 'LedgerRegressed'];
/** The `action` of an event, by condition type. Conditions with the same action and reason describe the same failure. */
const ACTIONS: Readonly<Record<string, string>> = {
  Accepted: 'Validate',
  Progressing: 'RollOut',
  DrainLimited: 'Drain',
  Exposed: 'Expose',
  Published: 'Publish',
  BackedUp: 'Backup',
  BackupVerified: 'Backup',
  BackupsIntact: 'Backup',
};

/**
 * Returns a controller's `own` events and one Warning event for each failure that the conditions newly report, as
 * classified by `conditionSeverity`. A Warning in `own` takes the place of the one with the same reason, and a Normal
 * event in `own` gives way to it.
 */
export function withConditionWarnings(own: readonly EventInput[], change: ConditionChange): EventInput[] {
  const failures = newFailures(change);
  // A failure already explains why the resource became unavailable.
  const warnings = (failures.length > 0 ? failures : newOutages(change)).filter(
    ({ reason }) => !own.some((event) => event.type === 'Warning' && event.reason === reason),
  );
  return [...own.filter(({ reason }) => !warnings.some((warning) => warning.reason === reason)), ...warnings];
}

function newFailures({ kind, before = [], after = [] }: ConditionChange): EventInput[] {
  const failureOf = (condition: Condition): string => `${actionOf(kind, condition)} ${condition.reason}`;
  const reported = new Set(failingConditions(kind, before).map(failureOf));
  return [...Map.groupBy(failingConditions(kind, after), failureOf)].flatMap(([failure, [first]]) =>
    first === undefined || reported.has(failure) ? [] : [warningFor(kind, first, first.message)],
  );
}

/** Returns the conditions with severity `warning`, except those that only repeat another one. */
function failingConditions(kind: string, conditions: readonly Condition[]): Condition[] {
  const failing = conditions.filter(
    (condition) => !SUMMARY_TYPES.includes(condition.type) && conditionSeverity(kind, condition) === 'warning',
  );
  const causes = failing.filter(({ type }) => CAUSE_TYPES.includes(type));
  const repeatsCause = ({ reason }: Condition): boolean =>
    causes.some((cause) => reason === cause.reason || reason === 'NotAccepted');
  return failing.filter((condition) => causes.includes(condition) || !repeatsCause(condition));
}

/** Returns a warning for each condition that went from `ok` to `unavailable` without a spec change or a rollout. */
function newOutages({ kind, before = [], after = [], isRollingOut }: ConditionChange): EventInput[] {
  if (isRollingOut) return [];
  return after.flatMap((condition) => {
    const { type, status, message, observedGeneration } = condition;
    const previous = before.find((one) => one.type === type && one.observedGeneration === observedGeneration);
    const wasOk = previous !== undefined && conditionSeverity(kind, previous) === 'ok';
    if (!wasOk || conditionSeverity(kind, condition) !== 'unavailable') return [];
    return [warningFor(kind, condition, `${type} changed to ${status} outside a rollout. ${message}`)];
  });
}

function warningFor(kind: string, condition: Condition, note: string): EventInput {
  return { type: 'Warning', reason: condition.reason, action: actionOf(kind, condition), note: truncateMessage(note) };
}

function actionOf(kind: string, { type }: Condition): string {
  return kind === 'Backup' ? 'Backup' : (ACTIONS[type] ?? 'Reconcile');
}
