import { build } from '@sluice/contract';
import { certificateFromOptions, listenHost, runProgram, UsageError } from '@sluice/kit';
import { type EmbeddedStore, startEmbedded } from './embedded.ts';
import { counterCommand, type Flags } from './flags.ts';
import { startReplica } from './replica.ts';
import { runAdvance } from './standalone/advance-command.ts';
import { type Manifest, readManifest } from './standalone/manifest.ts';

const version = process.env.APP_VERSION ?? build.release;

function storeOf({ data, ledger = '', ledgerName: name, newLedger: isNew }: Flags): EmbeddedStore {
  return data === undefined ? { url: ledger, name, isNew } : { folder: data, isNew };
}

async function manifestOf({ manifest }: Flags): Promise<Manifest | undefined> {
  return manifest === undefined ? undefined : readManifest(manifest);
}

async function serve(flags: Flags): Promise<void> {
  const tls = certificateFromOptions(flags);
  const { data, ledger, config } = flags;
  if ([data, ledger, config].filter((one) => one !== undefined).length !== 1) {
    throw new UsageError(
      'Specify exactly one of --data <folder> or --ledger <address> to run standalone, or --config <file> to run as a replica in a cluster.',
    );
  }
  const options = { ...flags, host: await listenHost(flags.host), version, tls };
  if (config !== undefined) await startReplica({ ...options, configFile: config });
  else await startEmbedded({ ...options, store: storeOf(flags), manifest: await manifestOf(flags) });
}

async function advance(flags: Flags, targets: readonly string[]): Promise<void> {
  if (flags.config !== undefined) {
    throw new UsageError(
      'advance is for standalone counters. Use the sluice.dev/advance-to annotation on a SequenceCounter',
    );
  }
  if ((flags.data === undefined) === (flags.ledger === undefined)) {
    throw new UsageError('advance needs either --data <folder> or --ledger <address>');
  }
  await runAdvance({ ...flags, store: storeOf(flags), manifest: await manifestOf(flags), targets });
}

await runProgram(async () => {
  await counterCommand(version, { serve, advance }).parseAsync();
});
