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

const s3 = object('Bucket of an S3-compatible object store.', {
  bucket: textLike('Name of the bucket.', {
    max: 63,
    min: 3,
    expression: '^[a-z0-9][a-z0-9.-]*[a-z0-9]$',
    message: 'must be a bucket name: 3 to 63 lower-case letters, digits, "." and "-"',
  }),
  prefix: text('Prefix of all keys.', { min: 0, max: 256, default: '' }),
  endpoint: optional(
    textLike('Address of the store where it is not AWS.', {
      max: 256,
      expression: '^https?://[A-Za-z0-9.-]+(:[0-9]{1,5})?$',
      message: 'must be a URL of scheme, host and port only, such as "https://minio.example:9000"',
    }),
  ),
  secretName: objectName(
    `Secret in the same namespace with the keys ${backupSecretKeys.accessKeyId} and ${backupSecretKeys.secretAccessKey}, and where the store needs it ${backupSecretKeys.ca}.`,
  ),
});

const target = object(
  'Where backups are kept.',
  {
    s3: optional(s3),
    volume: optional(
      object('A volume of this cluster.', { claimName: objectName('PersistentVolumeClaim in the same namespace.') }),
    ),
  },
  { rules: [{ rule: 'has(self.s3) != has(self.volume)', message: 'must have exactly one of s3 and volume' }] },
);

type Target = Static<typeof target>;

const encryption = object('Backups are encrypted before they leave the pod, with AES-256-GCM.', {
  secretName: objectName(
    `Secret in the same namespace with at least 32 random characters under the key ${backupSecretKeys.passphrase}. Keep a copy: nobody reads the backups without it.`,
  ),
});

/** Where backups are, and what they are encrypted with. */
export interface BackupPlace {
  readonly target: Target;
  readonly encryption?: Static<typeof encryption>;
}

/** Of whatever has a target and an encryption. */
const neverInClear = {
  rule: "!has(self.target) || !has(self.target.s3) || !has(self.target.s3.endpoint) || self.target.s3.endpoint.startsWith('https://') || has(self.encryption)",
  message: 'over http:// backups travel in clear: use an endpoint with https://, or add encryption',
};

const backup = object(
  'Every command goes to the backups within seconds, with snapshots of the book on a schedule.',
  {
    schedule: textLike('When to take snapshots, five cron fields in UTC.', {
      max: 128,
      expression: '^[0-9*/,-]+( [0-9A-Za-z*/,-]+){4}$',
      message: 'must be five cron fields, such as "0 * * * *" for every hour',
    }),
    target,
    encryption: optional(encryption),
    retentionDays: integer('For so long the book can be restored to any moment, 1 to 3650 days.', {
      min: 1,
      max: 3650,
      default: 30,
    }),
    verify: flag('Restore every snapshot, and the commands before it, and compare with the book.', { default: true }),
  },
  { rules: [neverInClear] },
);

const maintenance = object('When upgrades by channel may happen.', {
  windows: listOf(
    object('One window.', {
      days: listOf(
        choice('Day of the week.', ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun']),
        'Days on which it opens; empty: every day.',
        { max: 7, default: [] },
      ),
      startTime: textLike('When it opens, hh:mm in timeZone.', {
        max: 5,
        expression: '^([01][0-9]|2[0-3]):[0-5][0-9]$',
        message: 'must be a time of day from "00:00" to "23:59"',
      }),
      durationSeconds: integer('How long it stays open, 300 to 86400 seconds.', {
        min: 300,
        max: 86_400,
        default: 7200,
      }),
      timeZone: text('IANA time zone, such as "Europe/Amsterdam".', { max: 64, default: 'UTC' }),
    }),
    'Windows, at most 14.',
    { min: 1, max: 14 },
  ),
});

const recovery = object(
  'Start from the backups of another book, or of an earlier one of this name.',
  {
    orderBookName: label('OrderBook whose backups are read; it need not exist any more.', 40),
    namespace: optional(label('Namespace that it was in; absent: this one.', 63)),
    target: optional(target),
    encryption: optional(encryption),
    toSequence: optional(
      textLike('Last command to restore, a 64-bit decimal string; absent: the newest.', {
        max: 20,
        expression: '^[0-9]+$',
        message: 'must be a whole number in quotes',
      }),
    ),
    toTime: optional(time('Restore to this time; absent: the newest.')),
  },
  {
    rules: [
      {
        rule: 'has(self.target) || !has(self.namespace) && !has(self.encryption)',
        message:
          'needs target with namespace or encryption: without it the OrderBook of that name in this namespace says where its backups are',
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
      'Members must be spread evenly over parts of the cluster, and wait where they cannot. Absent: over regions, zones and nodes, as far as there is room.',
      {
        topologyKey: textLike('Node label whose values tell the parts apart.', {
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
      'Run the newest version in the catalogue of the operator instead of spec.version; fast has those that are still tried, such as 1.1.0-rc.1.',
      ['stable', 'fast'],
    ),
  ),
  maintenance: optional(maintenance),
  upgrade: optional(
    choice(
      'When a newer version of the channel is taken: at once, in a maintenance window, or never. Absent: InWindow with maintenance, else Immediately.',
      ['Immediately', 'InWindow', 'Never'],
    ),
  ),
  bootstrap: optional(
    object(
      'How a new book gets its first data.',
      { recovery },
      {
        rules: [{ rule: 'self == oldSelf', message: 'may not change: it is read once, when the book is made' }],
      },
    ),
  ),
  hibernation: optional(
    object('Stop the pods of an idle book and keep its data, until the annotation sluice.dev/wake has a newer time.', {
      afterIdleSeconds: integer('Without a command for so long means idle, 60 to 31536000 seconds.', {
        min: 60,
        max: 31_536_000,
      }),
    }),
  ),
};
