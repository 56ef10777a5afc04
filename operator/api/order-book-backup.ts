import { azure, gcs } from './backup-cloud-targets.ts';
import { podSettings, serviceAccountSettings } from './pod-settings.ts';
import {
  choice,
  decimal64,
  flag,
  integer,
  listOf,
  object,
  optional,
  quantity,
  type Static,
  text,
  textLike,
  time,
} from './schema.ts';
import { objectName } from './shared-fields.ts';

/**
 * With `cloudBackupSecretKeys`, the only Secret keys that backups can read; see
 * docs/development/decisions/0013-required-secret-keys.md.
 */
export const backupSecretKeys = {
  accessKeyId: 'sluice.dev_backup-access-key-id',
  secretAccessKey: 'sluice.dev_backup-secret-access-key',
  sessionToken: 'sluice.dev_backup-session-token',
  ca: 'ca.crt',
  passphrase: 'sluice.dev_backup-encryption-key',
} as const;

const s3 = object(
  'Location of the backups in an S3-compatible object store.',
  {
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
    region: optional(
      textLike(
        'Region of the bucket, such as "eu-west-1". If unset, requests are signed for us-east-1 and follow redirects.',
        {
          max: 63,
          expression: '^[A-Za-z0-9][A-Za-z0-9_-]*$',
          message: 'must be a region name, such as "eu-west-1"',
        },
      ),
    ),
    credentials: optional(
      choice(
        `Source of the S3 credentials. AccessKey, the default, reads an access key from the Secret. SessionToken also reads the key ${backupSecretKeys.sessionToken}. PodIdentity uses the pod’s ServiceAccount through IRSA or EKS Pod Identity.`,
        ['AccessKey', 'SessionToken', 'PodIdentity'],
      ),
    ),
    roleArn: optional(
      textLike(
        'IAM role for IRSA. The operator sets it as the eks.amazonaws.com/role-arn annotation of the ServiceAccount.',
        {
          max: 2048,
          expression: '^arn:[a-z-]+:iam::[0-9]{12}:role/[A-Za-z0-9+=,.@_/-]+$',
          message: 'must be the ARN of an IAM role, such as "arn:aws:iam::111122223333:role/books"',
        },
      ),
    ),
    secretName: {
      ...objectName(
        `Name of a Secret in the same namespace that holds the S3 credentials in the keys ${backupSecretKeys.accessKeyId} and ${backupSecretKeys.secretAccessKey}. If the endpoint uses a private CA, add its certificate in the key ${backupSecretKeys.ca}. With credentials PodIdentity, the Secret need not exist.`,
      ),
      default: 'sluice-backup',
    },
  },
  {
    rules: [
      {
        rule: "!has(self.roleArn) || has(self.credentials) && self.credentials == 'PodIdentity'",
        message: 'roleArn requires credentials PodIdentity',
      },
    ],
  },
);

export const target = object(
  'Storage location of the backups. Set exactly one of s3, azure, gcs and volume.',
  {
    s3: optional(s3),
    azure: optional(azure),
    gcs: optional(gcs),
    volume: optional(
      object('Location of the backups on a persistent volume in this cluster.', {
        claimName: objectName('Name of a PersistentVolumeClaim in the same namespace that holds the backups.'),
      }),
    ),
  },
  {
    rules: [
      {
        rule: '[has(self.s3), has(self.azure), has(self.gcs), has(self.volume)].exists_one(isSet, isSet)',
        message: 'must have exactly one of s3, azure, gcs and volume',
      },
    ],
  },
);

type Target = Static<typeof target>;

export const encryption = object(
  'Client-side encryption of the backups. Data is encrypted with AES-256-GCM before it leaves the pod.',
  {
    secretName: objectName(
      `Name of a Secret in the same namespace that holds the encryption key, at least 32 random characters, in the key ${backupSecretKeys.passphrase}. Keep a copy outside the cluster: backups cannot be restored without it.`,
    ),
  },
);

export const previousKeys = listOf(
  object('An earlier encryption key.', {
    secretName: objectName(
      `Name of a Secret in the same namespace that holds the key in ${backupSecretKeys.passphrase}.`,
    ),
  }),
  'Earlier encryption keys, used only to read older backups. At most 16.',
  { max: 16 },
);

/** A backup target and the encryption keys needed to read its backups. */
export interface BackupPlace {
  readonly target: Target;
  readonly encryption?: Static<typeof encryption>;
  readonly previousKeys?: Static<typeof previousKeys>;
}

const usesHttps = (store: string): string =>
  `(!has(self.target.${store}) || !has(self.target.${store}.endpoint) || self.target.${store}.endpoint.startsWith('https://'))`;

/** A CEL rule for any object with `target` and `encryption`: an endpoint without HTTPS requires encryption. */
export const requiresEncryption = {
  rule: `!has(self.target) || ${['s3', 'azure', 'gcs'].map(usesHttps).join(' && ')} || has(self.encryption)`,
  message: 'backups would be sent unencrypted over http://: use an https:// endpoint or set encryption',
};

export const backup = object(
  'Continuous backup: every command is archived within seconds, and snapshots are taken on a schedule.',
  {
    schedule: textLike('Snapshot schedule in five-field cron format, evaluated in UTC.', {
      max: 128,
      expression: '^[0-9*/,-]+( [0-9A-Za-z*/,-]+){4}$',
      message: 'must be five cron fields, such as "0 * * * *" for every hour',
    }),
    target,
    initialVolumeSize: optional(
      quantity(
        'If set, the operator creates the PersistentVolumeClaim of target.volume with this size and the StorageClass of spec.storage, unless it exists. The operator never changes or deletes that claim. From 100Mi to 64Ti.',
        { min: '100Mi', max: '64Ti', example: '"10Gi"' },
      ),
    ),
    encryption: optional(encryption),
    previousKeys: optional(previousKeys),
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
    fenceTimeoutSeconds: optional(
      integer(
        'How long an order book with a standby accepts commands after the last renewal of its lease in the backup target, from 60 to 3600. A promotion waits at least as long, so two sites never accept orders at once. If unset, it is 60. With 0, the order book never stops for its backup target, and both sites can accept orders after a promotion. It has no effect without a standby.',
        { min: 0, max: 3600 },
      ),
    ),
    pod: optional(
      podSettings(
        'Settings of the backup pod. A field that is not set is inherited from spec.pod, except for resources, topologySpreadConstraints, and pod affinity and anti-affinity.',
        'the backup container',
      ),
    ),
    serviceAccount: optional(serviceAccountSettings('the backup pod')),
  },
  {
    rules: [
      requiresEncryption,
      {
        rule: '!has(self.initialVolumeSize) || has(self.target.volume)',
        message: 'initialVolumeSize requires target.volume',
      },
      {
        rule: '!has(self.fenceTimeoutSeconds) || self.fenceTimeoutSeconds == 0 || self.fenceTimeoutSeconds >= 60',
        message: 'fenceTimeoutSeconds must be 0, or from 60 to 3600',
      },
    ],
  },
);

/** Returns the schema of a UID that selects one backup history among those stored under an order book's name. */
export function historyUid(description: string) {
  return textLike(description, {
    max: 64,
    expression: '^[A-Za-z0-9][A-Za-z0-9-]*$',
    message: 'must be a UID as shown in status.backup.uid: letters, digits and "-"',
  });
}

export const backupStatus = object('Range of states that the backups can restore. Present after the first snapshot.', {
  uid: text('UID under which the backups are stored. Use it as spec.bootstrap.recovery.uid.', { max: 64 }),
  firstSequence: decimal64('Sequence number of the oldest restorable state.'),
  firstTime: time('Earliest restorable point in time.'),
  lastSequence: decimal64('Sequence number of the latest archived command.'),
  lastTime: time('Latest restorable point in time.'),
  gaps: integer('Number of intervals within the range that cannot be restored.', { min: 0, max: 1_000_000 }),
});
