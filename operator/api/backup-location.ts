import type { BackupPlace } from './order-book-backup.ts';

/** Whether two backup targets hold the same objects. Their credentials and regions may differ. */
export function isSameLocation(one: BackupPlace['target'], other: BackupPlace['target'] | undefined): boolean {
  const locationOf = ({ s3, volume }: BackupPlace['target'] = {}): string =>
    JSON.stringify([s3?.endpoint, s3?.bucket, s3?.prefix.replace(/\/+$/, ''), volume?.claimName]);
  return locationOf(one) === locationOf(other);
}
