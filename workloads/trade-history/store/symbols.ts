import { CodedError } from '@sluice/kit';
import { binanceName, errors } from '@sluice/order-book/api';
import { lockCatalog } from './partitions.ts';
import type { Query } from './query.ts';
import type { State } from './schema.ts';

/** Records the symbols that are new, and returns those of `symbols` that belong to the shard. Shards take turns. */
export async function claimSymbols(
  query: Query,
  { shard, shards }: State,
  symbols: Iterable<string>,
): Promise<Set<string>> {
  const names = [...new Set(symbols)];
  const read = (): Promise<{ name: string; id: number }[]> =>
    query('SELECT name, id FROM history.symbols WHERE name = ANY($1)', names);
  let known = names.length === 0 ? [] : await read();
  if (known.length < names.length) {
    await lockCatalog(query);
    // ON CONFLICT would use up an ID for every symbol that exists.
    await query(
      `INSERT INTO history.symbols SELECT * FROM unnest($1::text[], $2::text[]) AS added (name, binance_name)
       WHERE NOT EXISTS (SELECT FROM history.symbols WHERE name = added.name)`,
      names,
      names.map(binanceName),
    );
    known = await read();
  }
  return new Set(known.filter(({ id }) => (id - 1) % shards === shard).map(({ name }) => name));
}

interface SymbolSources {
  readonly query: Query;
  /** Symbols that exist even if they are not stored. */
  readonly listed: readonly string[];
}

export async function listSymbols({ query, listed }: SymbolSources): Promise<string[]> {
  const stored = await query<{ name: string }>('SELECT name FROM history.symbols ORDER BY id');
  return [...new Set([...stored.map(({ name }) => name), ...listed])];
}

export interface StoredSymbol {
  readonly name: string;
  /** The highest trade sequence number of the symbol that is in the archive. */
  readonly archived_sequence: number;
}

/** If a delisted symbol has the same Binance name, the later one wins. Rejects with SLUICE_UNKNOWN_SYMBOL. */
export async function findSymbol(
  { query, listed }: SymbolSources,
  name: string,
  by: 'name' | 'binance_name' = 'name',
): Promise<StoredSymbol> {
  const statement = `SELECT name, archived_sequence FROM history.symbols WHERE ${by} = $1 ORDER BY id DESC LIMIT 1`;
  const [found] = name.includes('\0') ? [] : await query<StoredSymbol>(statement, name);
  if (found !== undefined) return found;
  const untraded = listed.find((one) => (by === 'name' ? one : binanceName(one)) === name);
  if (untraded !== undefined) return { name: untraded, archived_sequence: 0 };
  throw new CodedError(errors.unknownSymbol, `The trade history has no symbol ${JSON.stringify(name)}.`);
}
