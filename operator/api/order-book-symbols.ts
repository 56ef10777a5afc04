import { object, type Rule, type Static, stringMap } from './schema.ts';

/** How many symbols the status remembers. The journal remembers all that were ever listed. */
export const MAX_RECORDED_SYMBOLS = 1_024;

export const symbolsStatus = object(
  `The tick and lot sizes that are in effect and can no longer be changed, for at most ${MAX_RECORDED_SYMBOLS} listed and delisted symbols. A symbol is added once all members have run with it.`,
  {
    tickSizes: stringMap('Tick size by symbol name.', MAX_RECORDED_SYMBOLS, 19),
    lotSizes: stringMap('Lot size by symbol name.', MAX_RECORDED_SYMBOLS, 19),
  },
);
export type SymbolsStatus = Static<typeof symbolsStatus>;

/** An update that leaves the symbols unchanged always passes, so that the operator can write the status. */
function keepsInEffect(field: 'tickSize' | 'lotSize', cause: string): Rule {
  const recorded = `oldSelf.status.symbols.${field}s`;
  const isKept = `!(s.name in ${recorded}) || double(s.${field}) == double(${recorded}[s.name])`;
  return {
    rule: `!has(oldSelf.status) || !has(oldSelf.status.symbols) || oldSelf.spec.symbols == self.spec.symbols || self.spec.symbols.all(s, ${isKept})`,
    message: `the ${field} of a listed or delisted symbol may not change: ${cause}. Use the value in status.symbols.${field}s, or a new symbol name`,
  };
}

/** These rules compare with the status, so that a value that was never in effect can still be corrected. */
export const symbolsInEffectRules: readonly Rule[] = [
  keepsInEffect('tickSize', 'resting orders and the journal store prices as multiples of the tick size'),
  keepsInEffect('lotSize', 'resting orders and the journal store quantities as multiples of the lot size'),
];
