import type { BackupPlace } from './order-book-backup.ts';

type Target = BackupPlace['target'];

/** Returns the URL of a target in an object store, as the backup programs take it, or undefined for a volume. */
export function objectStoreUrl({ s3, azure, gcs }: Target = {}): string | undefined {
  if (s3 !== undefined) return `s3://${s3.bucket}/${s3.prefix}`;
  if (azure !== undefined) return `azure://${azure.storageAccount}/${azure.container}/${azure.prefix}`;
  return gcs === undefined ? undefined : `gs://${gcs.bucket}/${gcs.prefix}`;
}

/** Identifies the objects of a backup target, whatever its credentials and region. */
export function locationOf(target: Target = {}): string {
  const endpoint = (target.s3 ?? target.azure ?? target.gcs)?.endpoint;
  return JSON.stringify([endpoint, objectStoreUrl(target)?.replace(/\/+$/, ''), target.volume?.claimName]);
}

/** Whether two backup targets hold the same objects. */
export function isSameLocation(one: Target, other: Target | undefined): boolean {
  return locationOf(one) === locationOf(other);
}
