import { eventually } from '@sluice/runtime/clock';
import { recoverWith } from '../../../order-book/backup/recover.ts';
import { restore } from '../../../order-book/backup/restore.ts';
import { restoreInPlace } from '../../../order-book/backup/restore-in-place.ts';
import { type Book, type Environment, patience, read, untilIngested } from './environment.ts';
import type { Trader } from './trader.ts';

// Takes the order book back to an earlier command, as the operator and an administrator would.

/** Lets the book trade on with `tradeMore`, stops it, and returns the command to go back to. */
async function tradeAndStop(
  environment: Environment,
  trader: Trader,
  tradeMore: () => Promise<void>,
): Promise<[Book, number]> {
  const { book } = environment;
  const untilArchived = (): Promise<unknown> =>
    eventually('the backups have every command', patience, async () => {
      const { snapshots, watermarks } = await book.archive.contents();
      return snapshots.length > 0 && (watermarks.at(-1)?.sequence ?? 0) >= trader.ledger.lastCommand;
    });
  await untilArchived();
  await trader.trade(1);
  const toSequence = trader.ledger.lastCommand;
  await tradeMore();
  await untilIngested(environment, trader.ledger.lastCommand);
  await untilArchived();
  await book.stop();
  return [book, toSequence];
}

/** The book continues without skipping IDs, as one of release 1.0.0 does, so the history must be rewound. */
export async function loseData(
  environment: Environment,
  trader: Trader,
  tradeMore: () => Promise<void>,
): Promise<void> {
  const [{ archive }, toSequence] = await tradeAndStop(environment, trader, tradeMore);
  const untilStatus = (
    what: string,
    holds: (status: { complete: boolean; stopped?: string }) => boolean,
  ): Promise<unknown> => eventually(what, patience, async () => holds(await read(environment.api, 'status')));
  // Detecting and accepting a data loss takes at least this long.
  await untilStatus('the history reports that it is behind', ({ complete }) => !complete);
  const fill = (directory: string): Promise<unknown> =>
    recoverWith(() => restore(archive, { toSequence }), archive, directory);
  await environment.startTimeline(fill, { hasNewSubject: true });
  trader.goBack(toSequence, { reusesNumbers: true });
  await tradeMore();
  await environment.ingest.kill();
  await environment.ingest.start();
  await untilStatus('the history has stopped', ({ stopped }) => stopped === 'SLUICE_HISTORY_DIFFERS');
  await environment.command('rewind', `--to-sequence=${toSequence}`);
}

export async function restoreBook(
  environment: Environment,
  trader: Trader,
  tradeMore: () => Promise<void>,
): Promise<void> {
  const [{ archive }, toSequence] = await tradeAndStop(environment, trader, tradeMore);
  const fill = (directory: string): Promise<unknown> =>
    recoverWith(() => restoreInPlace(archive, { toSequence }, archive), archive, directory);
  await environment.startTimeline(fill, { hasNewSubject: false });
  trader.goBack(toSequence, { reusesNumbers: false });
}
