import { type AppDeploymentStatus, MAX_HISTORY } from '@sluice/api';
import { severedCount } from '@sluice/drain';

type History = NonNullable<AppDeploymentStatus['history']>;

/** Returns `history` with the current state of `lastRollout` as its first entry. */
export function updatedHistory(history: History, { lastRollout, admission }: AppDeploymentStatus): History {
  if (lastRollout === undefined) return history;
  const { to: version, startTime, completionTime, aborted, connections } = lastRollout;
  const [last, ...earlier] = history;
  const unlessAborted = completionTime === undefined ? 'InProgress' : 'Completed';
  const state = {
    version,
    startTime,
    outcome: aborted === undefined ? unlessAborted : 'Aborted',
    ...(aborted !== undefined && { message: aborted.message }),
    severedConnections: severedCount(connections),
  } as const;
  if (last?.startTime === startTime && last.version === version) return [{ ...state, cause: last.cause }, ...earlier];
  const release = last?.version === version ? undefined : admission;
  const cause = release
    ? `${release.undone ? 'Halt of ' : ''}FleetUpgrade ${release.fleetUpgradeName}`
    : 'Spec or command';
  if (last === undefined) return [{ ...state, cause }];
  let { outcome } = last;
  if (outcome === 'InProgress') outcome = 'Superseded';
  if (outcome !== 'Aborted' && release?.undone === true) outcome = 'Undone';
  return [{ ...state, cause }, { ...last, outcome }, ...earlier].slice(0, MAX_HISTORY);
}
