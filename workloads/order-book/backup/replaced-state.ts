import type { ApiKey } from '../exchange/api-keys.ts';
import type { SymbolConfig } from '../exchange/command.ts';
import type { Exchange } from '../exchange/exchange.ts';
import type { Transfer } from '../exchange/ledger/commands.ts';
import { hasSameTerms, TRANSFERS_KEPT } from '../exchange/ledger/transfers.ts';
import type { Book, Phase } from '../matching/book.ts';

/** What a restore needs to know about the latest state of the history whose commands it undoes. */
export interface ReplacedState {
  readonly sequence: number;
  readonly tradeNumber: number;
  readonly tradeIdFloor: number;
  readonly markets: readonly ReplacedMarket[];
  readonly keys: readonly ApiKey[];
  readonly blocked: readonly string[];
  readonly armed: readonly string[];
  readonly undoneWithdrawals: ReadonlyMap<string, ReadonlySet<string>>;
  readonly hasBalances: boolean;
  /** The number of decimals of each asset. */
  readonly decimals: ReadonlyMap<string, number>;
  /** The transfers that the ledger remembers in full, oldest first. */
  readonly transfers: readonly Transfer[];
  readonly finalRejections: Buffer | undefined;
}

export interface ReplacedMarket {
  readonly config: SymbolConfig;
  readonly tradeSequence: number;
  readonly phase: Phase;
  readonly band: Book['band'];
}

export interface UndoneTransfers {
  readonly transfers: readonly Transfer[];
  /** False if the ledger may have forgotten some of the transfers that the restore undoes. */
  readonly isComplete: boolean;
  /** The accounts that may regain funds that were paid out, sorted by name. */
  readonly overpaidAccounts: readonly string[];
}

/** The result keeps no reference to `exchange`, so that only one order book is in memory at a time. */
export function summarize(exchange: Exchange): ReplacedState {
  const { sequence, tradeNumber, tradeIdFloor, markets, keys, blocked, armed, ledger } = exchange;
  return {
    sequence,
    tradeNumber,
    tradeIdFloor,
    markets: Array.from(markets.values(), ({ config, tradeSequence, book }) => {
      return { config, tradeSequence, phase: book.phase, band: book.band };
    }),
    keys: [...keys.byId.values()],
    blocked: [...blocked],
    armed: [...armed],
    undoneWithdrawals: ledger.undoneWithdrawals,
    hasBalances: ledger.isOn,
    decimals: new Map(Array.from(ledger.assets, ([name, { decimals }]) => [name, decimals])),
    transfers: [...ledger.transfers.recent.values()],
    finalRejections: ledger.transfers.ids?.rejectedEntries(),
  };
}

/** Returns the deposits and withdrawals of `latest` that `restored` lacks. */
export function undoneTransfers(restored: Exchange, latest: ReplacedState): UndoneTransfers {
  const { ledger } = restored;
  const transfers = latest.transfers.filter(
    (transfer) => !hasSameTerms(transfer, ledger.transfers.recent.get(transfer.id)),
  );
  const isComplete = latest.transfers.length < TRANSFERS_KEPT || transfers[0] !== latest.transfers[0];
  const accounts = new Set(transfers.filter(({ type }) => type === 'withdrawal').map(({ account }) => account));
  // Any account with funds may have made one of the forgotten withdrawals.
  if (!isComplete) for (const account of fundedAccounts(restored)) accounts.add(account);
  return { transfers, isComplete, overpaidAccounts: [...accounts].sort() };
}

export function fundedAccounts({ ledger, orders }: Exchange): string[] {
  return Array.from(ledger.funded, (index) => orders.accounts.name(index));
}
