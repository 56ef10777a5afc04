import { CodedError } from '@sluice/kit';
import { counterErrors } from '../errors.ts';
import type { Numbers } from './safety-stop.ts';
import type { StateDirectory } from './state-directory.ts';

/** The URL parameters that can select another server, database or schema. */
const LOCATING_PARAMETERS = ['host', 'port', 'dbname', 'user', 'options'];

/** What the state directory knows about a ledger name in a database, as `DataFolder` does for a folder. */
export class DatabaseLocation {
  private readonly name: string;
  private readonly location: string;
  private readonly state: StateDirectory;

  constructor({ url, name }: { readonly url: string; readonly name: string }, state: StateDirectory) {
    this.name = name;
    this.location = `${databaseOf(url)} (${name})`;
    this.state = state;
  }

  /** Returns the marks of the ledger that was last used here. Throws SLUICE_STATE_UNUSABLE if they cannot be read. */
  earlierMarks(): Numbers {
    const ledgerId = this.state.ledgerAt(this.location);
    return ledgerId === undefined ? new Map() : this.state.load(ledgerId);
  }

  earlierDefaultCounter(): string | undefined {
    const ledgerId = this.state.ledgerAt(this.location);
    return ledgerId && this.state.defaultCounterOf(ledgerId);
  }

  /** Throws SLUICE_LEDGER_REGRESSED if a ledger was used here, whose numbers a new one would repeat. */
  rejectIfUsed(): void {
    if (this.earlierMarks().size === 0) return;
    const message = [
      `The ledger named ${this.name} that was last used in this database is missing, so a new one would repeat its numbers.`,
      'Restore it, or run "sluice-counter advance <counter>=<number> --new-ledger" with the same flags to continue after them.',
      'To start over, choose another --ledger-name, or add --no-state-dir.',
    ].join(' ');
    throw new CodedError(counterErrors.ledgerRegressed, message);
  }

  /** Records that the database has this ledger. Save the ledger's marks first, because they replace the earlier ones. */
  remember(ledgerId: string): void {
    this.state.saveLedgerAt(this.location, ledgerId);
  }
}

/** Omits the password and the TLS settings, which change while the database stays the same. A role can select a schema. */
function databaseOf(address: string): string {
  const url = URL.parse(address);
  if (url === null) return 'the database';
  const parameters = LOCATING_PARAMETERS.flatMap((name) => url.searchParams.getAll(name));
  return [`${url.username}@${url.hostname}:${url.port || 5432}${url.pathname}`, ...parameters].join(' ');
}
