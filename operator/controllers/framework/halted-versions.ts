import { type FleetUpgrade, MAX_HALTED_VERSIONS, type OrderBookStatus } from '@sluice/api';

// A halted FleetUpgrade is usually deleted, so the resources that FleetUpgrades manage remember its version in their status.

export type HaltedVersions = NonNullable<OrderBookStatus['haltedVersions']>;

/** Adds the halted `upgrades` to `recorded`, and removes each version to which an upgrade has completed since its halt. */
export function haltedVersions(upgrades: readonly FleetUpgrade[], recorded: HaltedVersions): HaltedVersions {
  const halted = upgrades.flatMap(({ spec: { version }, status }) =>
    status?.failure === undefined ? [] : [{ version, time: status.failure.time }],
  );
  const byTime = [...recorded, ...halted].sort((a, b) => a.time.localeCompare(b.time));
  const isProven = ({ version, time }: HaltedVersions[number]): boolean =>
    upgrades.some(({ spec, status }) => spec.version === version && (status?.completionTime ?? '') >= time);
  const latest = new Map(byTime.map((one) => [one.version, one]));
  return [...latest.values()].filter((one) => !isProven(one)).slice(-MAX_HALTED_VERSIONS);
}
