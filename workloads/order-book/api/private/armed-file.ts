import { laterVersion } from '../../later-version.ts';

/** The version of `cancel-on-disconnect.json`. Format 1 is a bare list of accounts. */
export const FORMAT = 2;

export function encodeArmedAccounts(accounts: readonly string[]): string {
  return JSON.stringify({ formatVersion: FORMAT, accounts });
}

/** Throws SLUICE_LATER_VERSION. */
export function decodeArmedAccounts(text: string): readonly string[] {
  const stored: string[] | { formatVersion: number; accounts: string[] } = JSON.parse(text);
  if (Array.isArray(stored)) return stored;
  if (stored.formatVersion > FORMAT) throw laterVersion(`cancel-on-disconnect.json in format ${stored.formatVersion}`);
  return stored.accounts;
}
