import {
  choice,
  flag,
  integer,
  listOf,
  object,
  optional,
  type Rule,
  type Static,
  text,
  textLike,
  time,
} from './schema.ts';

// The fields with which an OrderBook or a SequenceCounter opts in to automatic upgrades.

const window = object('A recurring maintenance window.', {
  days: listOf(
    choice('Day of the week.', ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun']),
    'Days of the week on which the maintenance window starts. If empty, it starts every day.',
    { max: 7, default: [] },
  ),
  startTime: textLike('Start time of the maintenance window as hh:mm, in the time zone given by timeZone.', {
    max: 5,
    expression: '^([01][0-9]|2[0-3]):[0-5][0-9]$',
    message: 'must be a time of day from "00:00" to "23:59"',
  }),
  durationSeconds: integer('Duration of the maintenance window, 300 to 86400 seconds.', {
    min: 300,
    max: 86_400,
    default: 7200,
  }),
  timeZone: text('IANA time zone of the maintenance window, for example "Europe/Amsterdam".', {
    max: 64,
    default: 'UTC',
  }),
});

export type MaintenanceWindow = Static<typeof window>;

export function maintenance(description: string) {
  return object(description, {
    windows: listOf(window, 'Maintenance windows during which automatic upgrades may start. At most 14.', {
      min: 1,
      max: 14,
    }),
  });
}

export const upgradeFields = {
  channel: optional(
    choice(
      'Release channel for automatic upgrades. If set, the operator selects the version from its image catalog and ignores spec.version. The stable channel contains only releases; fast also contains pre-releases such as 1.1.0-rc.1.',
      ['stable', 'fast'],
    ),
  ),
  maintenance: optional(maintenance('Restricts automatic upgrades to maintenance windows. Requires spec.channel.')),
  upgrade: optional(
    choice(
      'When to upgrade to a newer version of the release channel: immediately, during a maintenance window, never, or when a FleetUpgrade selects this resource and a maintenance window is open (Fleet). Defaults to InWindow if spec.maintenance is set, and to Immediately otherwise. Requires spec.channel.',
      ['Immediately', 'InWindow', 'Never', 'Fleet'],
    ),
  ),
  paused: optional(
    flag(
      'Pauses the rollout at its current state: healthy pods and volumes are not replaced. Failed pods are still replaced.',
    ),
  ),
};

export const upgradeRules: readonly Rule[] = [
  {
    rule: 'has(self.channel) || !has(self.maintenance) && !has(self.upgrade)',
    message: 'maintenance and upgrade require channel: without a channel, a change to version is applied immediately',
  },
  {
    rule: "!has(self.upgrade) || self.upgrade != 'InWindow' || has(self.maintenance)",
    message: 'upgrade InWindow requires maintenance.windows',
  },
];

export const MAX_HALTED_VERSIONS = 16;

export const upgradeStatus = {
  haltedVersions: optional(
    listOf(
      object('A version whose FleetUpgrade halted.', {
        version: text('The version.', { max: 63 }),
        time: time('Time at which the FleetUpgrade halted.'),
      }),
      'Versions whose FleetUpgrade halted, until a FleetUpgrade to the same version completes. New resources with upgrade Fleet avoid them.',
      { max: MAX_HALTED_VERSIONS },
    ),
  ),
  selectedVersion: optional(
    text('Version that the release channel selected. Pods may still run an earlier one. Set only with spec.channel.', {
      max: 63,
    }),
  ),
};

export const upToDateCondition = {
  UpToDate: 'The resource runs the newest version of its release channel. Present only when spec.channel is set.',
} as const;
