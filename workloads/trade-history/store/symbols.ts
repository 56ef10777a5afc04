import { CodedError } from '@sluice/kit';
import { binanceName } from '../../order-book/api/binance/symbols.ts';
import { errors } from '../../order-book/errors.ts';
import type { Query } from './database.ts';

/** Records the symbols that are new. The caller must hold the lock of `Database.update`. */
export async function addSymbols(query: Query, symbols: readonly string[]): Promise<void> {
  const names = [...new Set(symbols)];
  if (names.length === 0) return;
  // ON CONFLICT would use up an ID for every symbol that exists.
  await query(
    `INSERT INTO history.symbols SELECT * FROM unnest($1::text[], $2::text[]) AS added (name, binance_name)
     WHERE NOT EXISTS (SELECT FROM history.symbols WHERE name = added.name)`,
    names,
    names.map(binanceName),
  );
}

export async function listSymbols(query: Query): Promise<string[]> {
  return (await query<{ name: string }>('SELECT name FROM history.symbols ORDER BY id')).map(({ name }) => name);
}

/** Returns the native name. If a delisted symbol has the same Binance name, the later one wins. Rejects with SLUICE_UNKNOWN_SYMBOL. */
export async function findSymbol(query: Query, name: string, by: 'name' | 'binance_name' = 'name'): Promise<string> {
  const statement = `SELECT name FROM history.symbols WHERE ${by} = $1 ORDER BY id DESC LIMIT 1`;
  const [found] = name.includes('\0') ? [] : await query<{ name: string }>(statement, name);
  if (found !== undefined) return found.name;
  throw new CodedError(errors.unknownSymbol, `The trade history has no symbol ${JSON.stringify(name)}.`);
}
