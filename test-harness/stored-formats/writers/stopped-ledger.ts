import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createLogger } from '@sluice/runtime/telemetry';
import { openFileLedger } from '../../../workloads/sequence-counter/ledger/file-ledger.ts';
import { GuardedLedger } from '../../../workloads/sequence-counter/standalone/guarded-ledger.ts';
import { openStateDirectory } from '../../../workloads/sequence-counter/standalone/state-directory.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import { counters, reserveNumbers } from './ledger-inputs.ts';

/** Writes the `data` and `state` directories of a standalone counter that stopped because an empty ledger was restored. */
export async function writeStoppedLedger(directory: string): Promise<Files> {
  const [data, backup] = [join(directory, 'data'), join(directory, 'backup')];
  const log = createLogger('fixture', 'silent');
  const copy = openStateDirectory(join(directory, 'state'), {});
  const open = () => new GuardedLedger({ store: openFileLedger(data, counters), copy, log, newNonce: () => 'stop' });

  await open().close();
  await cp(data, backup, { recursive: true });
  const ledger = open();
  await reserveNumbers(ledger);
  await ledger.close();
  await cp(backup, data, { recursive: true });
  await rm(backup, { recursive: true });
  await open().close();
  return readDirectory(directory);
}
