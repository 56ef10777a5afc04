import type { KubeObject, Resource } from '@sluice/runtime';
import {
  ageColumn,
  conditionColumn,
  GROUP,
  type KindDefinition,
  kstatusConditions,
  MAX_NAME_LENGTH,
  VERSION,
} from './kind.ts';
import { encryption, target } from './order-book-backup.ts';
import { choice, decimal64, flag, integer, object, optional, type Static, text, time } from './schema.ts';
import { schemaNode } from './schema-node.ts';
import { commonStatus, label } from './shared-fields.ts';

const spec = object(
  'The order book to back up.',
  {
    orderBookName: label('Name of an OrderBook with spec.backup in the same namespace.', MAX_NAME_LENGTH),
  },
  { rules: [{ rule: 'self == oldSelf', message: 'may not change: create another Backup' }] },
);

const { observedGeneration, conditions } = commonStatus();

const status = object('Most recently observed state of the Backup.', {
  observedGeneration,
  conditions,
  phase: optional(
    choice(
      'Pending until the snapshot is stored, then Completed. Expired when the snapshot is no longer among the backups of the order book.',
      ['Pending', 'Completed', 'Expired'],
    ),
  ),
  uid: optional(text('UID under which the snapshot is stored. Use it as spec.bootstrap.recovery.uid.', { max: 64 })),
  target: optional(target),
  encryption: optional(encryption),
  snapshot: optional(text('Name of the snapshot object in the backup target.', { max: 253 })),
  sequence: optional(
    decimal64('Sequence number of the last command in the snapshot. Use it as spec.bootstrap.recovery.toSequence.'),
  ),
  time: optional(time('Time at which the snapshot was taken.')),
  sizeBytes: optional(integer('Stored size of the snapshot.', { min: 0, max: Number.MAX_SAFE_INTEGER })),
  verified: optional(flag('Whether the snapshot was restored and matched the order book.')),
  keyID: optional(text('ID of the encryption key. Absent if the snapshot is not encrypted.', { max: 64 })),
});

export type BackupSpec = Static<typeof spec>;
export type BackupStatus = Static<typeof status>;

export type Backup = KubeObject & { spec: BackupSpec; status?: BackupStatus };
export const Backup: Resource<Backup> = {
  group: GROUP,
  version: VERSION,
  kind: 'Backup',
  plural: 'backups',
  namespaced: true,
};

export const backupKind: KindDefinition<Backup> = {
  resource: Backup,
  singular: 'backup',
  shortName: 'obb',
  description:
    'Backup is one snapshot of an OrderBook. Create one to take a snapshot on demand. The operator also creates one for each recent scheduled snapshot. Deleting a Backup does not delete the snapshot.',
  spec: schemaNode(spec),
  status: schemaNode(status),
  rules: [],
  conditions: {
    Ready: 'The snapshot is stored in the backup target and, unless spec.backup.verify is false, has been verified.',
    ...kstatusConditions,
  },
  columns: [
    { name: 'Book', type: 'string', jsonPath: '.spec.orderBookName', description: 'Name of the OrderBook.' },
    { name: 'Phase', type: 'string', jsonPath: '.status.phase', description: 'Pending, Completed or Expired.' },
    {
      name: 'Sequence',
      type: 'string',
      jsonPath: '.status.sequence',
      description: 'Sequence number of the last command in the snapshot.',
    },
    { name: 'Size', type: 'integer', jsonPath: '.status.sizeBytes', description: 'Stored size in bytes.' },
    {
      name: 'Verified',
      type: 'string',
      jsonPath: '.status.verified',
      description: 'Whether the snapshot was restored and matched the order book.',
    },
    ageColumn,
    conditionColumn('Reason', 'Ready', 'reason', true),
  ],
};
