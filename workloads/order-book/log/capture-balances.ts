import type { Exchange } from '../exchange/exchange.ts';
import type { Asset } from '../exchange/ledger/asset.ts';
import { accountOfKey, assetOfKey, type BalancesImage } from '../exchange/ledger/balances.ts';
import { sortByText } from './sort-steps.ts';
import { type Steps, visitInSteps } from './steps.ts';

interface FundedAccount {
  readonly name: string;
  /** The rows of the account's balances that are not empty, in the order of the assets. */
  readonly rows: readonly { readonly row: number; readonly asset: Asset }[];
}

export interface CapturedBalances {
  readonly balances: BalancesImage;
  /** Sorts the funded accounts by name, so that equal states produce the same sequence. */
  readonly sortAccounts: () => Steps<Iterable<FundedAccount>>;
}

/** Captures all balances now. The exchange may apply commands while the result is read. */
export function captureBalances({ ledger, orders }: Exchange): CapturedBalances {
  const balances = ledger.balances.image();
  const assets = [...ledger.assets.values()];
  const funded = [...ledger.funded];
  const names = funded.map((account) => orders.accounts.name(account));
  const withAsset = (row: number): FundedAccount['rows'][number] => ({
    row,
    asset: assets[assetOfKey(balances.keys[row] as number)] as Asset,
  });
  function* sortAccounts(): Steps<Iterable<FundedAccount>> {
    const owned = yield* rowsByAccount(balances);
    return list(yield* sortByText(Int32Array.from(funded.keys()), names), owned);
  }
  function* list(order: Int32Array, owned: ReadonlyMap<number, number[]>): Iterable<FundedAccount> {
    for (const at of order) {
      const rows = (owned.get(funded[at] as number) ?? []).map(withAsset);
      yield { name: names[at] as string, rows: rows.sort((a, b) => a.asset.number - b.asset.number) };
    }
  }
  return { balances, sortAccounts };
}

function* rowsByAccount({ keys, total, unpaidFees }: BalancesImage): Steps<Map<number, number[]>> {
  const owned = new Map<number, number[]>();
  yield* visitInSteps(keys, (key, row) => {
    if (total[row] !== 0n || unpaidFees[row] !== 0n) owned.getOrInsert(accountOfKey(key), []).push(row);
  });
  return owned;
}
