import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { backupSecretFiles, backupVariables } from '@sluice/contract';
import { integer, option, plaintextProblem, UsageError } from '@sluice/kit';
import type { Command } from 'commander';
import { parseTargetUrl, TARGET_URLS } from '../target-url.ts';

export interface BackupFlags {
  backupTarget?: string;
  backupName: string;
  backupEndpoint?: string;
  backupRegion?: string;
  backupSecrets?: string;
  backupRetentionDays: number;
  allowMissingBackups?: boolean;
  logSocket?: string;
}

/** Where a standalone order book writes its backups, as plain data that can be passed to a worker thread. */
export interface StandaloneLocation {
  readonly target: string;
  readonly namespace: string;
  readonly book: string;
  readonly endpoint: string | undefined;
  readonly region: string | undefined;
  readonly secrets: string | undefined;
  readonly encrypted: boolean;
  readonly retentionDays: number;
}

export function addBackupOptions(command: Command): Command {
  const { target, book, endpoint, region, secrets, retentionDays } = backupVariables;
  return command
    .addOption(option('--backup-target <location>', `continuously back up to a directory, ${TARGET_URLS}`, target))
    .addOption(option('--backup-name <name>', 'the backups are stored under standalone/<name>', book).default('book'))
    .addOption(
      option('--backup-endpoint <url>', "URL of the object store, if it is not the provider's default", endpoint),
    )
    .addOption(option('--backup-region <name>', 'region of the S3 bucket', region))
    .addOption(
      option(
        '--backup-secrets <folder>',
        'directory with encryption-key, which encrypts the backups, and with access-key-id and secret-access-key, azure-account-key, azure-sas-token or gcs-service-account-key',
        secrets,
      ),
    )
    .addOption(
      option('--backup-retention-days <days>', 'length of the recovery window, in days', retentionDays)
        .default(30)
        .argParser(integer(1, 3_650)),
    )
    .option(
      '--allow-missing-backups',
      'start data that has been backed up with a new backup target, or with none; needed only once',
    );
}

/** Returns undefined without `--backup-target`. Throws UsageError. */
export function backupFromOptions(flags: BackupFlags): StandaloneLocation | undefined {
  const { backupTarget: target, backupName: book, backupSecrets: secrets } = flags;
  if (target === undefined) return undefined;
  if (flags.logSocket !== undefined)
    throw new UsageError('--backup-target is for a standalone order book: use spec.backup for a replicated one');
  const url = parseTargetUrl(target);
  if (target.includes('://') && url === undefined)
    throw new UsageError(`--backup-target ${target} is neither a directory nor ${TARGET_URLS}`);
  if (flags.backupRegion && url !== undefined && url.scheme !== 's3')
    throw new UsageError(`--backup-region applies only to S3, not to ${target}`);
  if (!/^[a-z0-9][a-z0-9.-]{0,62}$/.test(book))
    throw new UsageError('--backup-name must have 1 to 63 lower-case letters, digits, "." and "-"');
  if (target.includes('://') && secrets === undefined)
    throw new UsageError('--backup-secrets is required for an object store');
  if (secrets !== undefined && !existsSync(secrets)) throw new UsageError(`--backup-secrets ${secrets} does not exist`);
  const encrypted = secrets !== undefined && existsSync(join(secrets, backupSecretFiles.passphrase));
  const plaintext = !encrypted && plaintextProblem([flags.backupEndpoint ?? ''], 'encryption-key in --backup-secrets');
  if (plaintext) throw new UsageError(`--backup-endpoint: ${plaintext}`);
  return {
    target: target.includes('://') ? target : resolve(target),
    namespace: 'standalone',
    book,
    endpoint: flags.backupEndpoint,
    region: flags.backupRegion,
    secrets,
    encrypted,
    retentionDays: flags.backupRetentionDays,
  };
}
