import { randomBytes } from 'node:crypto';
import type { BackupPlace } from '@sluice/api';
import { hostAddress } from '../../local/cluster/env.ts';
import type { Kubectl } from '../../local/deploy/kubectl.ts';
import { S3_BUCKET, s3Keys, startS3 } from '../../test/servers/s3.ts';

/** An S3 server on the host, as an encrypted backup target for the pods of kind clusters. */
export interface Bucket {
  readonly place: BackupPlace;
  /** Creates the Secret that `place` refers to. */
  createSecret(kubectl: Kubectl, namespace: string): Promise<unknown>;
  stop(): Promise<void>;
}

export async function startBucket(): Promise<Bucket> {
  const store = await startS3(await hostAddress());
  const secretName = 'backups';
  const literals = Object.entries({
    'sluice.dev_backup-access-key-id': s3Keys.accessKeyId,
    'sluice.dev_backup-secret-access-key': s3Keys.secretAccessKey,
    'sluice.dev_backup-encryption-key': randomBytes(32).toString('hex'),
  }).map(([key, value]) => `--from-literal=${key}=${value}`);
  return {
    place: {
      target: { s3: { bucket: S3_BUCKET, prefix: 'shop', endpoint: store.url, secretName } },
      encryption: { secretName },
    },
    createSecret: (kubectl, namespace) =>
      kubectl('-n', namespace, 'create', 'secret', 'generic', secretName, ...literals),
    stop: () => store.stop(),
  };
}
