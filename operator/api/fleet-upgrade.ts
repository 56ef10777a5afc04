import type { KubeObject, Resource } from '@sluice/runtime';
import { appImage, appVersion } from './app-deployment-release.ts';
import { ageColumn, conditionColumn, GROUP, type KindDefinition, kstatusConditions, VERSION } from './kind.ts';
import {
  choice,
  flag,
  integer,
  listBy,
  listOf,
  object,
  optional,
  type Static,
  text,
  textLike,
  time,
} from './schema.ts';
import { schemaNode } from './schema-node.ts';
import { commonStatus, label, labelSelector } from './shared-fields.ts';
import { maintenance } from './upgrade-policy.ts';
import { catalogKindNames } from './workload-kinds.ts';

/** A FleetUpgrade that has halted continues when the value of this annotation changes. */
export const RESUME_ANNOTATION = 'sluice.dev/resume';
/** The number of skipped resources that the status names for each reason. */
export const MAX_SKIPPED_NAMES = 20;
export const MAX_CONCURRENT = 100;
const MAX_WAVES = 10;
const upgradableKinds = [...catalogKindNames, 'AppDeployment'] as const;
const skipReasons = [
  'Excluded',
  'Pinned',
  'AutomaticUpgrades',
  'Hibernated',
  'ScaledToZero',
  'OtherVersion',
  'NewerVersion',
  'OtherChannel',
  'WindowNeverOpens',
  'NotReady',
  'Paused',
  'StandbyBehind',
] as const;

export type UpgradableKind = (typeof upgradableKinds)[number];
export type SkipReason = (typeof skipReasons)[number];

const spec = object(
  'The version to roll out, the resources to upgrade, and the pace.',
  {
    version: textLike(
      'Version to upgrade to. An application must have it in its spec. For order books and counters, the operator’s image catalog must list it for each kind in kinds.',
      {
        max: 63,
        expression: '^[A-Za-z0-9][A-Za-z0-9._-]*$',
        message: 'must be a version such as "1.0.0" or "1.1.0-rc.1"',
        rules: [{ rule: 'self == oldSelf', message: 'may not change: create another FleetUpgrade' }],
      },
    ),
    applications: optional(
      listOf(
        object('An application that each namespace may have.', {
          name: label('Name of the AppDeployment.'),
          version: optional(appVersion('Version of this application. If unset, spec.version.')),
        }),
        'The applications to release, in the order in which each namespace gets them. Requires kinds [AppDeployment].',
        {
          min: 1,
          max: 20,
          rules: [
            { rule: 'self.all(a, self.exists_one(b, a.name == b.name))', message: 'must name each application once' },
          ],
        },
      ),
    ),
    image: optional(
      appImage(
        'Selects the applications whose spec.image is in the repository of this image, and admits those that specify this image. Requires kinds [AppDeployment].',
      ),
    ),
    allowDowngrade: optional(
      flag('Whether applications that run a later semantic version are moved to this one, as after a revert in Git.'),
    ),
    kinds: listOf(
      choice('A kind of resource.', upgradableKinds),
      'Kinds of resources to upgrade. AppDeployment cannot be combined with the others.',
      { min: 1, max: upgradableKinds.length, default: ['OrderBook', 'SequenceCounter'] },
      { 'x-kubernetes-list-type': 'set' },
    ),
    namespaces: optional(
      listOf(label('Name of a namespace.'), 'Namespaces of the resources to upgrade. If unset, all namespaces.', {
        min: 1,
        max: 1000,
      }),
    ),
    selector: optional(labelSelector('resources')),
    exclude: optional(
      listOf(
        object('A namespace, or the resources with one name in it.', {
          namespace: label('Name of the namespace.'),
          name: optional(label('Name of the resource. If unset, the whole namespace is excluded.')),
        }),
        'Resources that are neither upgraded nor checked for health, although they are selected.',
        { max: 1000 },
      ),
    ),
    waves: listOf(
      integer(
        'Percentage of the eligible resources of each kind, 1 to 100. It is rounded up to whole resources. The applications of one namespace count as one resource, here and in the status.',
        {
          min: 1,
          max: 100,
        },
      ),
      'Cumulative share of the resources that is upgraded at the end of each wave.',
      {
        min: 1,
        max: MAX_WAVES,
        default: [1, 10, 50, 100],
        rules: [{ rule: 'self.isSorted() && 100 in self', message: 'must be in ascending order and end with 100' }],
      },
    ),
    soakSeconds: integer('How long the upgraded resources must stay healthy after each wave, 0 to 604800 seconds.', {
      min: 0,
      max: 604_800,
      default: 600,
    }),
    maxConcurrent: integer(`Maximum number of resources that are upgraded at the same time, 1 to ${MAX_CONCURRENT}.`, {
      min: 1,
      max: MAX_CONCURRENT,
      default: 5,
    }),
    progressDeadlineSeconds: integer(
      'How long a resource may be unhealthy, during or after its upgrade, before the FleetUpgrade halts, 30 to 86400 seconds.',
      { min: 30, max: 86_400, default: 600 },
    ),
    maintenance: optional(
      maintenance('Restricts the start of upgrades to these windows, in addition to the windows of each resource.'),
    ),
    includeUnready: flag(
      'Whether to upgrade resources that are already unhealthy. Use it to replace a version that made them fail.',
      { default: false },
    ),
    allowUncheckedErrors: optional(
      flag(
        'Whether a wave passes without a check of its 5xx responses in Prometheus. Use it for resources that are idle or export no metrics.',
      ),
    ),
    paused: flag('Stops starting upgrades. Upgrades in progress continue.', { default: false }),
  },
  {
    rules: [
      {
        rule: "has(self.applications) || has(self.image) ? self.kinds == ['AppDeployment'] : !('AppDeployment' in self.kinds)",
        message:
          'kinds: [AppDeployment] and either applications or image require each other: upgrade the other kinds with another FleetUpgrade',
      },
      {
        rule: 'has(self.applications) ? has(oldSelf.applications) && self.applications == oldSelf.applications : !has(oldSelf.applications)',
        message: 'applications may not change: create another FleetUpgrade',
      },
      {
        rule: 'has(self.image) ? has(oldSelf.image) && self.image == oldSelf.image : !has(oldSelf.image)',
        message: 'image may not change: create another FleetUpgrade',
      },
      {
        rule: "!('AppDeployment' in self.kinds) || self.version.matches('[A-Za-z0-9]$')",
        message: 'the version of an application must end with a letter or digit',
      },
      {
        rule: "!has(self.allowDowngrade) || 'AppDeployment' in self.kinds",
        message: 'allowDowngrade requires kinds: [AppDeployment]: order books and counters are never downgraded',
      },
    ],
  },
);

const { observedGeneration, conditions } = commonStatus();
const count = (description: string) => optional(integer(description, { min: 0, max: 10_000_000 }));
const reference = {
  kind: choice('Kind of the resource.', upgradableKinds),
  namespace: text('Namespace of the resource.', { max: 63 }),
  name: text('Name of the resource.', { max: 253 }),
};

const status = object('Most recently observed progress of the FleetUpgrade.', {
  observedGeneration,
  conditions,
  wave: optional(integer('Number of the current wave, starting at 1.', { min: 1, max: MAX_WAVES })),
  total: count('Number of selected resources that are not skipped.'),
  upgraded: count('Number of resources that have been upgraded, or already ran the version.'),
  skipped: count('Number of selected resources that are skipped.'),
  skippedByReason: optional(
    listBy(
      'reason',
      object('The resources that are skipped for one reason.', {
        reason: choice('Why the resources are skipped.', skipReasons),
        count: integer('Number of resources.', { min: 1, max: 10_000_000 }),
        resources: listOf(
          text('A resource, as kind, namespace and name.', { max: 340 }),
          `The first ${MAX_SKIPPED_NAMES} of the resources.`,
          { max: MAX_SKIPPED_NAMES },
        ),
      }),
      'The skipped resources, grouped by reason.',
      { max: skipReasons.length },
    ),
  ),
  active: optional(
    listOf(
      object('A resource that may change to the version now.', {
        ...reference,
        uid: text('UID of the resource.', { max: 64 }),
        startTime: time('Time at which its upgrade was started.'),
      }),
      'The resources that are being upgraded.',
      { max: MAX_CONCURRENT },
    ),
  ),
  failure: optional(
    object(`The failure that halted the upgrade. Change the ${RESUME_ANNOTATION} annotation to continue.`, {
      ...reference,
      message: text('The condition that the resource reported, or its errors.', { max: 1024 }),
      time: time('Time at which the upgrade halted.'),
    }),
  ),
  observedResume: optional(text(`Last handled value of the ${RESUME_ANNOTATION} annotation.`, { min: 0, max: 1024 })),
  startTime: optional(time('Time at which the first wave started.')),
  soakStartTime: optional(time('Time at which the current wave was fully upgraded.')),
  errorsIncreasedTime: optional(
    time('Time since which the new version has had more errors. A minute later, the upgrade halts.'),
  ),
  secondsPerResource: count('Moving average of the time that the upgrade of one resource takes.'),
  estimatedCompletionTime: optional(
    time('Earliest expected completion. Unset until one resource has been upgraded, and while paused or halted.'),
  ),
  completionTime: optional(
    time('Time at which the upgrade completed. From then on, it admits only applications that had no replicas.'),
  ),
});

export type FleetUpgradeSpec = Static<typeof spec>;
export type FleetUpgradeStatus = Static<typeof status>;

export type FleetUpgrade = KubeObject & { spec: FleetUpgradeSpec; status?: FleetUpgradeStatus };
export const FleetUpgrade: Resource<FleetUpgrade> = {
  group: GROUP,
  version: VERSION,
  kind: 'FleetUpgrade',
  plural: 'fleetupgrades',
  namespaced: false,
};

export const fleetUpgradeKind: KindDefinition<FleetUpgrade> = {
  resource: FleetUpgrade,
  singular: 'fleetupgrade',
  shortName: 'fup',
  description:
    'FleetUpgrade upgrades the AppDeployments, or the OrderBooks and SequenceCounters, that have spec.upgrade: Fleet in waves with a health gate. An application gets the version in its own spec. A FleetUpgrade is cluster-scoped, and changes no spec.',
  spec: schemaNode(spec),
  status: schemaNode(status),
  rules: [],
  conditions: {
    Accepted: 'The upgrade can be carried out. While this is False, no resource starts to upgrade.',
    Ready: 'All resources that are not skipped run the version, and the last soak time has passed.',
    ErrorRateNormal: 'The share of 5xx responses has not increased with the new version. Unknown if it is not checked.',
    ...kstatusConditions,
  },
  columns: [
    { name: 'Version', type: 'string', jsonPath: '.spec.version', description: 'Version to upgrade to.' },
    conditionColumn('Status', 'Ready', 'reason'),
    { name: 'Wave', type: 'integer', jsonPath: '.status.wave', description: 'Number of the current wave.' },
    { name: 'Upgraded', type: 'integer', jsonPath: '.status.upgraded', description: 'Number of upgraded resources.' },
    { name: 'Total', type: 'integer', jsonPath: '.status.total', description: 'Number of resources to upgrade.' },
    { name: 'Skipped', type: 'integer', jsonPath: '.status.skipped', description: 'Number of skipped resources.' },
    {
      name: 'ETA',
      type: 'string',
      jsonPath: '.status.estimatedCompletionTime',
      description: 'Earliest expected completion.',
    },
    ageColumn,
  ],
};
