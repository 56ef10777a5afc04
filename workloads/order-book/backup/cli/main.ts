import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { build } from '@sluice/contract';
import { createCommand, integer, UsageError } from '@sluice/kit';
import { encodeTimeline, recoveryOffset, timelineFile } from '../../log/timeline-file.ts';
import { type HistoryFilter, listHistories, requireHistories, selectHistory } from '../histories.ts';
import { archiveOf, type LocationFlags, type TargetFlags, targetOf } from '../location.ts';
import { linksFrom } from '../protected-restore.ts';
import { readReport, recover } from '../recover.ts';
import { STANDALONE_REMEDIES } from '../restore-warnings.ts';
import { userCredentials, userProfile } from '../s3/credentials.ts';
import { recordOrigin } from '../standalone/own-history.ts';
import type { Target } from '../target.ts';
import { runBackupProgram } from './failure.ts';
import { addLocation } from './options.ts';
import { parseTime } from './recover-command.ts';
import { historyJson, historyTable } from './tables.ts';

// `sluice-orderbook backups`: inspects and restores backups from outside the cluster.

type ListFlags = TargetFlags & HistoryFilter & { json?: boolean };

/** Opens the backup target. Like the provider's CLI, it falls back on environment variables and the shared AWS files. */
async function openTarget(flags: TargetFlags): Promise<Target> {
  const { env } = process;
  if (!flags.target.includes('://')) return targetOf({ target: resolve(flags.target) });
  const isExplicit = flags.secrets !== undefined || flags.podIdentity === 'true';
  if (!flags.target.startsWith('s3://')) return targetOf(flags, isExplicit ? {} : { origin: { from: 'user', env } });
  const profile = await userProfile(env);
  const region = flags.region || env.AWS_REGION || env.AWS_DEFAULT_REGION || profile.region;
  const endpoint = flags.endpoint || env.AWS_ENDPOINT_URL_S3 || env.AWS_ENDPOINT_URL || profile.endpoint_url;
  return targetOf({ ...flags, region, endpoint }, isExplicit ? {} : { credentials: userCredentials(env) });
}

async function list(flags: ListFlags): Promise<void> {
  const { namespace, book, uid, json } = flags;
  const target = await openTarget(flags);
  const histories =
    namespace && book ? await requireHistories(target, { namespace, book, uid }) : await listHistories(target, flags);
  console.log(json ? historyJson(histories) : historyTable(histories));
}

async function restore(flags: LocationFlags & { data: string; toSequence?: number; toTime?: string }): Promise<void> {
  const { toSequence, toTime } = flags;
  const data = resolve(flags.data);
  if (existsSync(data))
    throw new UsageError(`--data ${data} already exists. Nothing was changed. Choose a new directory.`);
  const limit = { toSequence, toTimeMs: toTime === undefined ? undefined : parseTime(toTime) };
  const target = await openTarget(flags);
  const archive = archiveOf(target, flags, await selectHistory(target, flags));
  console.error(`Restoring ${archive.description}…`);
  const current = (await linksFrom(archive)).at(-1)?.archive ?? archive;
  const { end } = await current.contents();
  const { sequence } = await recover(archive, data, { ...limit, remedies: STANDALONE_REMEDIES });
  await recordOrigin(data, current.history, end);
  await writeFile(timelineFile(data), encodeTimeline(1 + recoveryOffset(randomUUID())), { flush: true });
  console.log(`${await readReport(data)}Restored the commands up to ${sequence} to ${data}.`);
}

await runBackupProgram(() => {
  const version = process.env.APP_VERSION ?? build.release;
  const program = createCommand('sluice-orderbook backups', 'Lists and restores the backups of order books.', version);
  addLocation(
    program.command('list').description('Lists the backup histories in a target and their restorable ranges.'),
    false,
  )
    .option('--json', 'print JSON, including the snapshots')
    .action(list);
  addLocation(program.command('restore').description('Creates the data directory of a standalone order book.'), true)
    .requiredOption('--data <folder>', 'the data directory to create')
    .option('--to-sequence <number>', 'the last command to restore', integer(1, Number.MAX_SAFE_INTEGER))
    .option('--to-time <time>', 'time to restore to, in RFC 3339 format')
    .action(restore);
  return program.parseAsync(process.argv.slice(3), { from: 'user' });
});
