import { CodedError } from '@sluice/kit';
import { type Clock, pause } from '@sluice/runtime/clock';
import type { AccountList, BookAdmin } from '../connections/book-admin.ts';
import { historyErrors } from '../errors.ts';
import type { Database } from '../store/database.ts';
import type { Query } from '../store/query.ts';
import { originalAccount, storedAccount, type TransferRow, tradeOfFill } from '../store/schema.ts';
import { hasReached, readStatus, timelineOf } from '../store/status.ts';
import { type BrokenEntry, type Finding, findDifferences } from './rebuild.ts';
import { readUndoneTransfers } from './transfers.ts';

export interface ReconcileOptions {
  readonly database: Database;
  readonly book: BookAdmin;
  readonly clock: Clock;
  /** How long to wait for the history to reach the order book. */
  readonly waitMs: number;
  readonly progress: (line: string) => void;
  readonly print: (line: string) => void;
}

const POLL_MS = 200;

/** An undone transfer counts as a difference. */
export type Verdict = 'equal' | 'different' | 'unverified';

/** Prints every balance that the history does not explain and every undone transfer. Rejects with SLUICE_HISTORY_BEHIND. */
export async function reconcile(options: ReconcileOptions): Promise<Verdict> {
  const { book, progress, print } = options;
  const list = await book.accounts();
  const balances = list.accounts.flatMap(({ account, balances }) =>
    balances.map((balance) => ({ ...balance, account: storedAccount(account) })),
  );
  await using query = await readAt(list, options);
  progress(`Rebuilding the balances of ${list.accounts.length} accounts…`);
  const findings = await findDifferences(query, Number(list.sequence), balances);
  const undone = await readUndoneTransfers(query);
  for (const finding of findings) print(describeFinding(finding));
  for (const transfer of undone) print(`Undone transfer: ${JSON.stringify(bodyOf(transfer))}`);
  const differences = findings.filter(({ differs }) => differs).length;
  print(
    `Compared ${balances.length} balances at command ${list.sequence}. Differences: ${differences}. Unverified: ${findings.length - differences}. Undone transfers: ${undone.length}.`,
  );
  if (differences + undone.length > 0) return 'different';
  return findings.length > 0 ? 'unverified' : 'equal';
}

/** Sends the undone transfers again in their order. The order book skips any that it already has. */
export async function resendUndone(options: ReconcileOptions): Promise<void> {
  const { book, print } = options;
  for (const transfer of await readCurrentUndone(options)) {
    const refusal = await book.transfer(bodyOf(transfer));
    const name = `${transfer.type} ${transfer.transfer_id}`;
    print(refusal === undefined ? `Sent again: ${name}` : `Refused: ${name}: ${refusal}`);
  }
}

async function readCurrentUndone(options: ReconcileOptions): Promise<TransferRow[]> {
  await using query = await readAt(await options.book.accounts(), options);
  return await readUndoneTransfers(query);
}

/** Starts a transaction in which the history has every command of `list`, on the same timeline. */
async function readAt(list: AccountList, options: ReconcileOptions): Promise<Query & AsyncDisposable> {
  const { database, clock, waitMs, progress } = options;
  progress(`Waiting for the history to reach command ${list.sequence}…`);
  for (const deadline = clock.monotonic() + waitMs; ; await pause(clock, POLL_MS)) {
    const query = await database.read();
    const status = await readStatus(query).catch(async (error: unknown) => {
      await query[Symbol.asyncDispose]();
      throw error;
    });
    if (timelineOf(status) === list.timeline && hasReached(status, Number(list.sequence), clock.now())) return query;
    await query[Symbol.asyncDispose]();
    if (clock.monotonic() < deadline) continue;
    const state = status.stops[0] === undefined ? 'is' : `has stopped with ${status.stops[0].code}`;
    const message = `The order book is at command ${list.sequence} of timeline ${list.timeline}, but the history ${state} at command ${status.sequence ?? 0} of timeline ${timelineOf(status)}, as of ${new Date(status.asOfMs).toISOString()}. Check that "sluice-history ingest" reads the account events or the backups of this order book. After a restore to a new book, restart an ingest that reads backups with the new --book and --backup-uid. After a data loss, follow its log.`;
    throw new CodedError(historyErrors.behind, message);
  }
}

function bodyOf({ transfer_id, type, account, asset, amount, time_ms }: TransferRow): object {
  const createdTime = new Date(time_ms).toISOString();
  // The transfer has already happened outside the book, so it must keep its ID if the funds are missing for now.
  return { id: transfer_id, type, account: originalAccount(account), asset, amount, createdTime, final: false };
}

function describeFinding({ account, asset, in_book, in_history, differs, broken }: Finding): string {
  const subject = `account "${account}" has ${in_book} ${asset} in the order book`;
  if (!differs) return `Unverified: ${subject}. The history lacks commands in which it changed.`;
  return [`Difference: ${subject}, and ${in_history} in the history.`, ...(broken ?? []).map(describeEntry)].join('\n');
}

function describeEntry({ command, row_id, type, transfer_id, amount, change }: BrokenEntry): string {
  let name = `Fill ${row_id} of trade ${tradeOfFill(row_id)}`;
  if (type === 'opening') name = 'The opening balance';
  if (transfer_id !== null) name = `The ${type} ${transfer_id}`;
  return `  ${name} (command ${command}) amounts to ${amount}, but the balance changed by ${change}. This row was changed, or the previous one is wrong or missing.`;
}
