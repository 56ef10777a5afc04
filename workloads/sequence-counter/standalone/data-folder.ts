import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { CodedError } from '@sluice/kit';
import type { LedgerSnapshot } from '../core/regression-check.ts';
import { highestMarks } from '../core/value.ts';
import { counterErrors } from '../errors.ts';
import { hasFileLedger } from '../ledger/file-ledger.ts';
import type { Numbers } from './safety-stop.ts';
import type { StateDirectory } from './state-directory.ts';

/**
 * What the state directory knows about a `--data` folder. The marks are stored by ledger ID, so without this record, a
 * new ledger in the place of a deleted one would look like a first start.
 */
export class DataFolder {
  private readonly folder: string;
  private readonly state: StateDirectory;
  /** The absolute path and the real path. The former still matches after a symbolic link was deleted or redirected. */
  private readonly paths: readonly string[];
  /** The ledgers that were last used at those paths. */
  private readonly ledgerIds: readonly string[];

  /** Throws SLUICE_STATE_UNUSABLE if the record of the folder exists but cannot be read. */
  constructor(folder: string, state: StateDirectory) {
    this.folder = resolve(folder);
    this.state = state;
    this.paths = pathsOf(folder);
    this.ledgerIds = this.paths.flatMap((path) => state.ledgerAt(path) ?? []);
  }

  /** Returns the highest marks of the ledgers that were last used in the folder, except for the ledger `exceptId`. */
  earlierMarks(exceptId?: string): Numbers {
    return highestMarks(...this.ledgerIds.filter((id) => id !== exceptId).map((id) => this.state.load(id)));
  }

  earlierDefaultCounter(): string | undefined {
    return this.ledgerIds.flatMap((id) => this.state.defaultCounterOf(id) ?? [])[0];
  }

  /**
   * Whether the last start had `--new-ledger` although the ledger existed. The flag is then part of a service definition,
   * and is no request to start over.
   */
  hasLeftoverFlag(): boolean {
    return this.paths.some((path) => this.state.hasLeftoverFlag(path));
  }

  saveLeftoverFlag(isLeftover: boolean): void {
    for (const path of this.paths) this.state.saveLeftoverFlag(path, isLeftover);
  }

  /** Throws SLUICE_LEDGER_REGRESSED if the folder had a ledger and has none now. */
  rejectIfMissing(): void {
    if (this.ledgerIds.length === 0 || hasFileLedger(this.folder)) return;
    throw this.regressed('is missing', ' --new-ledger');
  }

  /** Throws SLUICE_LEDGER_REGRESSED if `snapshot` is of another ledger than the folder had, and is behind that one. */
  rejectIfReplaced({ id, record }: LedgerSnapshot): void {
    const isBehind = [...this.earlierMarks(id)].some(([name, high]) => (record.marks.get(name)?.high ?? 0n) < high);
    if (isBehind) throw this.regressed('was replaced by a different ledger that is behind it', '');
  }

  private regressed(problem: string, advanceFlags: string): CodedError {
    const targets = [...this.earlierMarks()].map(([name, high]) => `${name}=${high - 1n}`).join(' ');
    const message = [
      `The ledger that was last used in ${this.folder} ${problem}, so numbers could be repeated.`,
      `Put it back, or run "sluice-counter advance ${targets || '<counter>=<number>'}${advanceFlags}" with the same flags to continue after its numbers.`,
      this.hasLeftoverFlag()
        ? '--new-ledger has no effect, because the previous start also had it although the ledger existed. Remove the flag.'
        : 'To start over and repeat them, start once with --new-ledger.',
    ].join(' ');
    return new CodedError(counterErrors.ledgerRegressed, message);
  }

  /** Records that the folder has this ledger. Save the ledger's marks first, because they replace the earlier ones. */
  remember(ledgerId: string): void {
    for (const path of this.paths) this.state.saveLedgerAt(path, ledgerId);
  }
}

function pathsOf(folder: string): string[] {
  const absolute = resolve(folder);
  return [...new Set([absolute, realPath(absolute)])];
}

/** Resolves the symbolic links in the part of an absolute path that exists. */
function realPath(path: string): string {
  if (existsSync(path)) return realpathSync.native(path);
  const parent = dirname(path);
  return parent === path ? path : join(realPath(parent), basename(path));
}
