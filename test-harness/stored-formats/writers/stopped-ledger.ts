import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type * as Telemetry from '@sluice/runtime/telemetry';
import type * as FileLedgers from '../../../workloads/sequence-counter/ledger/file-ledger.ts';
import type * as GuardedLedgers from '../../../workloads/sequence-counter/standalone/guarded-ledger.ts';
import type * as StateDirectories from '../../../workloads/sequence-counter/standalone/state-directory.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { COUNTER, counters, reserveNumbers } from './ledger-inputs.ts';

/** Writes the `data` and `state` directories of a standalone counter that stopped because an empty ledger was restored. */
export async function writeStoppedLedger(tree: SourceTree, directory: string): Promise<Files> {
  const { createLogger } = await tree.load<typeof Telemetry>('operator/runtime/telemetry/log.ts');
  const { openFileLedger } = await tree.load<typeof FileLedgers>(`${COUNTER}/ledger/file-ledger.ts`);
  const { GuardedLedger } = await tree.load<typeof GuardedLedgers>(`${COUNTER}/standalone/guarded-ledger.ts`);
  const { openStateDirectory } = await tree.load<typeof StateDirectories>(`${COUNTER}/standalone/state-directory.ts`);
  const [data, backup] = [join(directory, 'data'), join(directory, 'backup')];
  const log = createLogger('fixture', 'silent');
  const copy = openStateDirectory(join(directory, 'state'), {}, log);
  const open = () => new GuardedLedger({ store: openFileLedger(data, counters), copy, log, newNonce: () => 'stop' });

  await open().close();
  await cp(data, backup, { recursive: true });
  const ledger = open();
  await reserveNumbers(tree, ledger);
  await ledger.close();
  await cp(backup, data, { recursive: true });
  await rm(backup, { recursive: true });
  await open().close();
  return readDirectory(directory);
}
