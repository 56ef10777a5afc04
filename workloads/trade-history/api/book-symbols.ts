import { DAY_MS, SYMBOLS_HEADER } from '@sluice/order-book/api';
import type { FastifyRequest } from 'fastify';
import type { Query } from '../store/query.ts';

/** The symbols that a request is about, each with the sequence number of its last trade in the order book. */
export type BookSymbols = ReadonlyMap<string, number>;

const MAX_SYMBOLS = 1_000;

/** Returns what the order book has added to a request that it forwards. A client that sends it misleads only itself. */
export function bookSymbolsOf({ headers }: FastifyRequest): BookSymbols {
  const entries = [...new URLSearchParams(String(headers[SYMBOLS_HEADER] ?? ''))];
  const valid = entries.filter(([name, sequence]) => !name.includes('\0') && /^\d{1,15}$/.test(sequence));
  if (valid.length > MAX_SYMBOLS) return new Map();
  return new Map(valid.map(([name, sequence]) => [name, Number(sequence)]));
}

/** Whether the history's last trade of each symbol is the book's. It reads the candles, which outlive archived trades. */
export async function hasLastTrades(query: Query, symbols: BookSymbols): Promise<boolean> {
  if (symbols.size === 0) return false;
  const differing = await query(
    `SELECT FROM unnest($1::text[], $2::bigint[]) AS book (name, sequence) WHERE sequence <>
       (SELECT coalesce(max(last_sequence), 0) FROM history.candles WHERE symbol = name AND length_ms = ${DAY_MS})`,
    [...symbols.keys()],
    [...symbols.values()],
  );
  return differing.length === 0;
}
