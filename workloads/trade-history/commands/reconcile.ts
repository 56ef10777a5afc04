import { integer, plaintextProblem, readTextFile, UsageError } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import type { Command } from 'commander';
import { type BookAddress, connectToBook } from '../connections/book-admin.ts';
import { reconcile, resendUndone, type Verdict } from '../ledger/reconcile.ts';
import { dismissUndoneTransfers } from '../ledger/transfers.ts';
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

/** The codes 1 and 2 are those of a failure and of a usage error. */
const EXIT_CODES: Readonly<Record<Verdict, number>> = { equal: 0, different: 3, unverified: 4 };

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
        if (flags.dismiss !== undefined) await dismiss(database, flags.dismiss);
        if (flags.resend) await resendUndone(options);
        process.exitCode = EXIT_CODES[await reconcile(options)];
      });
    });
}

/** A mistyped ID must not let `--resend` send the transfer that it meant. */
async function dismiss({ query }: Database, ids: readonly string[]): Promise<void> {
  const unknown = await dismissUndoneTransfers(query, ids);
  if (unknown !== undefined)
    throw new UsageError(`--dismiss ${unknown} is not an undone transfer: run reconcile without it to list them`);
  printProgress(`Dismissed: ${ids.join(', ')}`);
}

async function addressOf({ adminSocket, bookUrl, bookCa, tokenFile, allowPlaintext }: Flags): Promise<BookAddress> {
  if (adminSocket !== undefined) return { url: new URL('http://localhost'), socketPath: adminSocket };
  if (bookUrl === undefined || tokenFile === undefined)
    throw new UsageError('specify the order book with --book-url and --token-file, or with --admin-socket');
  const url = parseBookUrl(bookUrl);
  const plaintext = !allowPlaintext && plaintextProblem([bookUrl], '--allow-plaintext');
  if (plaintext) throw new UsageError(`--book-url: ${plaintext}`);
  return { url, tokenFile, ca: bookCa === undefined ? undefined : await readTextFile(bookCa) };
}
