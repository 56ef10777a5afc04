import { MAX_RECORDED_SYMBOLS, type OrderBook, type SymbolsStatus } from '@sluice/api';
import { decimalUnits } from '@sluice/contract';
import { readFaults } from '../../children/degraded.ts';
import type { Rejection } from '../../framework/acceptance.ts';
import { podFailureOf } from '../members/pods.ts';
import type { Effective, EffectiveBook } from '../observed.ts';
import { isCommitted } from '../transition/transition.ts';

// The journal keeps the tick and lot size of every symbol that was ever listed, and a member does not start with others.
// The status mirrors them, so that such a spec is refused before it replaces a running member.

const DECIMAL = /^\d{1,9}(\.\d{1,9})?$/;

/** Rejects a spec in which a symbol has another tick or lot size than the one in effect. */
export function symbolsRejection(book: EffectiveBook): Rejection | undefined {
  const recorded = recordedSymbols(book);
  for (const [index, symbol] of book.spec.symbols.entries()) {
    for (const field of ['tickSize', 'lotSize'] as const) {
      const inEffect = recorded.find(({ name }) => name === symbol.name)?.[field];
      if (inEffect === undefined || decimalUnits(inEffect, 9) === decimalUnits(symbol[field], 9)) continue;
      const message = `spec.symbols[${index}].${field} of ${symbol.name} cannot change from ${inEffect} to ${symbol[field]}, because the journal stores its orders in these units. Set it to "${inEffect}", or use a new symbol name. The last accepted spec stays in effect.`;
      return { reason: 'SymbolChanged', message };
    }
  }
  return undefined;
}

/** Returns `status.symbols`. It omits a symbol that a member refuses, so that the API server accepts the correction. */
export function symbolsInEffect(observed: Effective, runsSpec: boolean): SymbolsStatus | undefined {
  const { book } = observed;
  const refused = refusedSymbols(observed);
  const running = runsSpec && !isCommitted(book.transition) ? book.spec.symbols : [];
  const symbols = withFormerSymbols(book, running, recordedSymbols(book)).filter(({ name }) => !refused.includes(name));
  if (symbols.length === 0) return undefined;
  return {
    tickSizes: Object.fromEntries(symbols.map(({ name, tickSize }) => [name, tickSize])),
    lotSizes: Object.fromEntries(symbols.map(({ name, lotSize }) => [name, lotSize])),
  };
}

/** Adds the recorded symbols that are no longer listed. At the limit, those in `spec.delistedSymbols` are kept first. */
export function withFormerSymbols<T extends { readonly name: string }>(
  { spec }: OrderBook,
  listed: readonly T[],
  recorded: readonly T[],
): T[] {
  const names = new Set(listed.map(({ name }) => name));
  const delisted = new Set(spec.delistedSymbols);
  const former = recorded
    .filter(({ name }) => !names.has(name))
    .toSorted((a, b) => Number(delisted.has(b.name)) - Number(delisted.has(a.name)));
  return [...listed, ...former].slice(0, MAX_RECORDED_SYMBOLS);
}

function recordedSymbols(book: EffectiveBook): Record<'name' | 'tickSize' | 'lotSize', string>[] {
  // A restore or a demotion brings another journal, whose symbols are unknown.
  if (isCommitted(book.transition)) return [];
  const { tickSizes = {}, lotSizes = {} } = book.status?.symbols ?? {};
  return Object.entries(tickSizes)
    .map(([name, tickSize]) => ({ name, tickSize, lotSize: lotSizes[name] ?? '' }))
    .filter(({ tickSize, lotSize }) => DECIMAL.test(tickSize) && DECIMAL.test(lotSize));
}

/** A member exits with the error at startup, or keeps logging it if it learns of the symbol later from the replicated log. */
function refusedSymbols({ pods, lease, members }: Effective): string[] {
  const errors = [...pods.map((pod) => podFailureOf(pod)?.exitLine), ...[lease, ...members].map(readFaults)];
  return errors.flatMap((error) => /SLUICE_SYMBOL_CHANGED: .*?Symbol (\S+) has /.exec(error ?? '')?.[1] ?? []);
}
