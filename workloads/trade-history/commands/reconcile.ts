import { integer, isLoopback, readTextFile, UsageError } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import type { Command } from 'commander';
import { type BookAddress, connectToBook } from '../connections/book-admin.ts';
import { reconcile, resendUndone } from '../ledger/reconcile.ts';
import { dismissUndoneTransfer, findTransfer } from '../ledger/transfers.ts';
import type { Database } from '../store/database.ts';
import { type BookTokenFlags, bookCaOption, parseBookUrl } from './book-tokens.ts';
import { addDatabaseOptions, type DatabaseFlags, option, toggle } from './flags.ts';
import { printProgress, withDatabase } from './with-database.ts';

interface Flags extends DatabaseFlags, BookTokenFlags {
  readonly tokenFile?: string;
  readonly adminSocket?: string;
  readonly allowPlaintext?: boolean;
  readonly resend?: boolean;
  readonly dismiss?: readonly string[];
  readonly wait: number;
}

/** The exit code if the comparison ran and found something, which differs from those for failures and usage errors. */
const EXIT_FINDINGS = 3;

export function addReconcileCommand(program: Command): void {
  addDatabaseOptions(program.command('reconcile'))
    .description('Rebuild every balance, compare it with the order book, and list the transfers that a restore undid.')
    .addOption(option('--book-url <url>', 'URL of the order book'))
    .addOption(bookCaOption())
    .addOption(option('--token-file <file>', "file with an administrator's token for --book-url"))
    .addOption(toggle('--allow-plaintext', 'allow an http:// URL with a host other than loopback'))
    .addOption(option('--admin-socket <path>', 'admin socket of the order book').conflicts('bookUrl'))
    .option('--resend', 'send the undone transfers again before comparing')
    .option('--dismiss <id...>', 'IDs of undone transfers that must stay undone')
    .option('--wait <seconds>', 'how long to wait for the history to reach the order book', integer(0, 86_400), 60)
    .action(async (flags: Flags) => {
      const book = connectToBook(await addressOf(flags));
      const print = (line: string): void => void process.stdout.write(`${line}\n`);
      await withDatabase(flags, async (database) => {
        const options = {
          database,
          book,
          clock: systemClock,
          waitMs: flags.wait * 1_000,
          progress: printProgress,
          print,
        };
        await dismiss(database, flags.dismiss ?? []);
        if (flags.resend) await resendUndone(options);
        if (!(await reconcile(options))) process.exitCode = EXIT_FINDINGS;
      });
    });
}

/** Checks all IDs first, so that a mistyped one does not let `--resend` send the transfer that it meant. */
async function dismiss({ query }: Database, ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    if ((await findTransfer(query, id))?.status !== 'undone')
      throw new UsageError(`--dismiss ${id} is not an undone transfer: run reconcile without it to list them`);
  }
  for (const id of ids) await dismissUndoneTransfer(query, id);
}

async function addressOf({ adminSocket, bookUrl, bookCa, tokenFile, allowPlaintext }: Flags): Promise<BookAddress> {
  if (adminSocket !== undefined) return { url: new URL('http://localhost'), socketPath: adminSocket };
  if (bookUrl === undefined || tokenFile === undefined)
    throw new UsageError('specify the order book with --book-url and --token-file, or with --admin-socket');
  const url = parseBookUrl(bookUrl);
  if (url.protocol !== 'https:' && !allowPlaintext && !isLoopback(url.hostname))
    throw new UsageError('--book-url is unencrypted: use https://, or set --allow-plaintext');
  return { url, tokenFile, ca: bookCa === undefined ? undefined : await readTextFile(bookCa) };
}
