import { choice, flag, integer, listOf, object, optional, type Static, text, textLike, time } from './schema.ts';
import { label, objectName } from './shared-fields.ts';

// The fields of an OrderBook that make it a managed database across members, upgrades and disasters.

/** The keys under which a Secret lends what backups need, and nothing else: see docs/development/decisions/0013-secrets-consent-by-key.md. */
export const backupSecretKeys = {
  accessKeyId: 'sluice.dev_backup-access-key-id',
  secretAccessKey: 'sluice.dev_backup-secret-access-key',
  ca: 'ca.crt',
  passphrase: 'sluice.dev_backup-encryption-key',
} as const;

const s3 = object('Location of the backups in an S3-compatible object store.', {
  bucket: textLike('Name of the bucket.', {
    max: 63,
    min: 3,
    expression: '^[a-z0-9][a-z0-9.-]*[a-z0-9]$',
    message: 'must be a bucket name: 3 to 63 lower-case letters, digits, "." and "-"',
  }),
  prefix: text('Prefix for the keys of all backup objects in the bucket.', { min: 0, max: 256, default: '' }),
  endpoint: optional(
    textLike('URL of the S3-compatible endpoint. If unset, AWS S3 is used.', {
      max: 256,
      expression: '^https?://[A-Za-z0-9.-]+(:[0-9]{1,5})?$',
      message: 'must be a URL of scheme, host and port only, such as "https://minio.example:9000"',
    }),
  ),
  secretName: objectName(
    `Name of a Secret in the same namespace that holds the S3 credentials in the keys ${backupSecretKeys.accessKeyId} and ${backupSecretKeys.secretAccessKey}. If the endpoint uses a private CA, add its certificate in the key ${backupSecretKeys.ca}.`,
  ),
});

const target = object(
  'Storage location of the backups. Set exactly one of s3 and volume.',
  {
    s3: optional(s3),
    volume: optional(
      object('Location of the backups on a persistent volume in this cluster.', {
        claimName: objectName('Name of a PersistentVolumeClaim in the same namespace that holds the backups.'),
      }),
    ),
  },
  { rules: [{ rule: 'has(self.s3) != has(self.volume)', message: 'must have exactly one of s3 and volume' }] },
);

type Target = Static<typeof target>;

const encryption = object(
  'Client-side encryption of the backups. Data is encrypted with AES-256-GCM before it leaves the pod.',
  {
    secretName: objectName(
      `Name of a Secret in the same namespace that holds the encryption key, at least 32 random characters, in the key ${backupSecretKeys.passphrase}. Keep a copy outside the cluster: backups cannot be restored without it.`,
    ),
  },
);

/** Where backups are, and what they are encrypted with. */
export interface BackupPlace {
  readonly target: Target;
  readonly encryption?: Static<typeof encryption>;
}

/** Of whatever has a target and an encryption. */
const neverInClear = {
  rule: "!has(self.target) || !has(self.target.s3) || !has(self.target.s3.endpoint) || self.target.s3.endpoint.startsWith('https://') || has(self.encryption)",
  message: 'backups would be sent unencrypted over http://: use an https:// endpoint or set encryption',
};

const backup = object(
  'Continuous backup: every command is archived within seconds, and snapshots are taken on a schedule.',
  {
    schedule: textLike('Snapshot schedule in five-field cron format, evaluated in UTC.', {
      max: 128,
      expression: '^[0-9*/,-]+( [0-9A-Za-z*/,-]+){4}$',
      message: 'must be five cron fields, such as "0 * * * *" for every hour',
    }),
    target,
    encryption: optional(encryption),
    retentionDays: integer(
      'Retention period of the backups, 1 to 3650 days. The order book can be restored to any point in time within this period.',
      {
        min: 1,
        max: 3650,
        default: 30,
      },
    ),
    verify: flag(
      'Whether to verify each backup by restoring its snapshot and the commands that precede it, and comparing the result with the live order book.',
      { default: true },
    ),
  },
  { rules: [neverInClear] },
);

const maintenance = object('Restricts automatic upgrades to maintenance windows. Requires spec.channel.', {
  windows: listOf(
    object('A recurring maintenance window.', {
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
    }),
    'Maintenance windows during which automatic upgrades may start. At most 14.',
    { min: 1, max: 14 },
  ),
});

const recovery = object(
  'Restores the initial data from the backups of another OrderBook, or of a deleted OrderBook with the same name. Set toTime or toSequence for point-in-time recovery; otherwise everything in the backups is restored.',
  {
    orderBookName: label(
      'Name of the OrderBook whose backups are restored. If that OrderBook no longer exists, also set target.',
      40,
    ),
    namespace: optional(
      label(
        'Namespace of the OrderBook whose backups are restored. Defaults to the namespace of this resource. Requires target.',
        63,
      ),
    ),
    target: optional(target),
    encryption: optional(encryption),
    toSequence: optional(
      textLike(
        'Sequence number of the last command to restore, as a 64-bit decimal string. Cannot be combined with toTime. If neither is set, recovery continues to the latest backed-up command.',
        {
          max: 20,
          expression: '^[0-9]+$',
          message: 'must be a whole number in quotes',
        },
      ),
    ),
    toTime: optional(
      time(
        'Point in time to restore to, in RFC 3339 format. Cannot be combined with toSequence. If neither is set, recovery continues to the latest backed-up command.',
      ),
    ),
  },
  {
    rules: [
      {
        rule: 'has(self.target) || !has(self.namespace) && !has(self.encryption)',
        message:
          'target is required when namespace or encryption is set: without target, the backup settings are read from the named OrderBook in this namespace',
      },
      neverInClear,
      {
        rule: '!(has(self.toSequence) && has(self.toTime))',
        message: 'may have at most one of toSequence and toTime',
      },
    ],
  },
);

export const managedDatabaseFields = {
  spread: optional(
    object(
      'Requires the members (pods) to be spread evenly across topology domains; a pod that cannot satisfy the constraint stays Pending. If unset, members are spread across regions, zones and nodes on a best-effort basis.',
      {
        topologyKey: textLike('Node label whose values identify the topology domains to spread the members across.', {
          max: 317,
          default: 'topology.kubernetes.io/zone',
          expression: '^([a-z0-9.-]+/)?[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$',
          message: 'must be a node label such as "topology.kubernetes.io/region"',
        }),
      },
    ),
  ),
  backup: optional(backup),
  channel: optional(
    choice(
      'Release channel for automatic upgrades. If set, the order book runs the newest version of the channel in the operator’s image catalog instead of spec.version. The stable channel contains only releases; fast also contains pre-releases such as 1.1.0-rc.1.',
      ['stable', 'fast'],
    ),
  ),
  maintenance: optional(maintenance),
  upgrade: optional(
    choice(
      'When to upgrade to a newer version of the release channel: immediately, during a maintenance window, or never. Defaults to InWindow if spec.maintenance is set, and to Immediately otherwise. Requires spec.channel.',
      ['Immediately', 'InWindow', 'Never'],
    ),
  ),
  bootstrap: optional(
    object(
      'Source of the initial data of a new order book. Can be set only at creation and cannot be changed.',
      { recovery },
      {
        rules: [
          { rule: 'self == oldSelf', message: 'may not change: bootstrap is used only when the OrderBook is created' },
        ],
      },
    ),
  ),
  hibernation: optional(
    object(
      'Hibernation stops the pods of an idle order book and keeps its volumes. To resume, set the sluice.dev/wake annotation to the current time in RFC 3339 format.',
      {
        afterIdleSeconds: integer(
          'How long the order book must receive no commands (such as orders or cancellations) before it hibernates, 60 to 31536000 seconds.',
          {
            min: 60,
            max: 31_536_000,
          },
        ),
      },
    ),
  ),
};
