import type { Exchange } from '../exchange/exchange.ts';
import { UNKNOWN_IDS, undoneEntries } from '../exchange/ledger/ledger.ts';
import { CONTINUOUS, HALTED } from '../matching/book.ts';
import { MAX_PRICE } from '../matching/ladder.ts';
import { fundedAccounts, type ReplacedMarket, type ReplacedState, undoneTransfers } from './replaced-state.ts';

/**
 * Applies the safety stops of `latest` to `restored`, an earlier state of the same order book: revoked API keys, halts,
 * call phases, price bands, blocked accounts and final rejections of transfers stay in force. An account whose
 * withdrawal is undone is blocked too, so that it can neither spend nor withdraw the funds again.
 */
export function keepSafetyStops(restored: Exchange, latest: ReplacedState): void {
  for (const market of latest.markets) keepTradingStops(restored, market);
  restored.keys.byId.clear();
  for (const key of latest.keys) restored.keys.add(key);
  if (latest.finalRejections !== undefined) restored.ledger.transfers.ids?.adopt(latest.finalRejections);
  for (const account of latest.blocked) block(restored, account);
  for (const [account, ids] of latest.undoneWithdrawals) blockWithdrawals(restored, account, ids);
  const { transfers, isComplete } = undoneTransfers(restored, latest);
  for (const transfer of transfers)
    if (transfer.type === 'withdrawal')
      blockWithdrawals(restored, transfer.account, Object.values(undoneEntries(transfer)));
  if (!isComplete) blockFundedAccounts(restored);
}

/** Blocks every account that may have been paid out. */
export function blockFundedAccounts(restored: Exchange): void {
  for (const account of fundedAccounts(restored)) blockWithdrawals(restored, account, [UNKNOWN_IDS]);
}

/** Keeps the stricter of the two phases. Resuming would run an auction, whose trades only a command can publish. */
function keepTradingStops(restored: Exchange, { config, phase, band }: ReplacedMarket): void {
  const hasBand = band.lowest > 1 || band.highest < MAX_PRICE;
  if (phase === CONTINUOUS && !hasBand) return;
  const { book } = restored.markets.get(config.name) ?? restored.addMarket(config);
  if (phase === HALTED || book.phase === CONTINUOUS) book.restorePhase(phase);
  if (hasBand) book.setBand(band.lowest, band.highest);
}

/**
 * Canceling the account's orders here would produce no account events, so consumers would list them as open forever.
 * They expire instead: the sequencer journals an expiry sweep ahead of any command that could trade with them.
 */
export function cancelOrders({ orders }: Exchange, account: string): void {
  for (const slot of orders.openSlots(orders.accounts.find(account))) orders.markExpired(slot);
}

function block(restored: Exchange, account: string): void {
  restored.blocked.add(account);
  cancelOrders(restored, account);
}

function blockWithdrawals(restored: Exchange, account: string, undoneIds: Iterable<string>): void {
  const { undoneWithdrawals } = restored.ledger;
  if (!undoneWithdrawals.has(account)) block(restored, account);
  const ids = undoneWithdrawals.get(account) ?? new Set();
  for (const id of undoneIds) ids.add(id);
  undoneWithdrawals.set(account, ids);
}
