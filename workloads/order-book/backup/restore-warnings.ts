import { decimalText } from '@sluice/contract';
import type { Exchange } from '../exchange/exchange.ts';
import type { Transfer } from '../exchange/ledger/commands.ts';
import { TRANSFER_IDS_KEPT } from '../exchange/ledger/transfer-ids.ts';
import { TRANSFERS_KEPT } from '../exchange/ledger/transfers.ts';
import { CONTINUOUS } from '../matching/book.ts';
import { fundedAccounts, type ReplacedState, type UndoneTransfers, undoneTransfers } from './replaced-state.ts';

/** The maximum length of the names in one warning. */
const MAX_LIST_LENGTH = 200;

/** The instructions for lifting a safety stop. Each completes a sentence such as "To resume one, …". */
export interface Remedies {
  readonly unblock: string;
  readonly resume: string;
}

const PLUGIN_REMEDIES: Remedies = {
  unblock: 'run "kubectl sluice book unblock <book> <account>"',
  resume: 'run "kubectl sluice book resume <book> <symbol>"',
};

export const STANDALONE_REMEDIES: Remedies = {
  unblock: 'send {"on":false} to PUT /v1/accounts/<account>/kill-switch as an administrator',
  resume: 'send {"phase":"continuous"} to PUT /v1/symbols/<symbol>/phase as an administrator',
};

/** Reports the accounts that `continueHistory` blocks if it cannot check the later withdrawals. */
export function uncheckedAccounts(restored: Exchange): string[] {
  if (!restored.ledger.isOn) return [];
  return [
    'Some undone withdrawals cannot be read from this backup target, so all funded accounts are blocked. Send the transfers again with their original IDs and "final":false, and then unblock the accounts.',
    ...fundedAccounts(restored)
      .sort()
      .map((account) => `Blocked account: ${account}`),
  ];
}

/**
 * Returns what a user must know before `restored` replaces the `undone` states, most serious first: at most six warnings of under
 * 500 characters each. The result is the same before and after the safety stops of those states are applied to `restored`.
 */
export function restoreWarnings(
  restored: Exchange,
  undone: readonly ReplacedState[],
  remedies = PLUGIN_REMEDIES,
): string[] {
  const { transfers, isComplete, overpaidAccounts } = allUndoneTransfers(restored, undone);
  const overpaid = new Set(overpaidAccounts);
  const blocked = new Set([...restored.blocked, ...undone.flatMap((state) => state.blocked), ...overpaid]);
  const otherBlocked = [...blocked].filter((account) => !overpaid.has(account)).sort();
  const stopped = stoppedSymbols(restored, undone);
  const warnings: string[] = [];
  if (undone.some((state) => state.hasBalances) && !restored.ledger.isOn) {
    warnings.push(
      `The recovery target is before balances were enabled, so every restored order will be canceled (${restored.orders.open} open) and every balance will be zero. To keep them, choose a later target.`,
    );
  }
  if (overpaid.size > 0) {
    const cause = isComplete
      ? 'Accounts with an undone withdrawal'
      : `The restore undoes at least ${TRANSFERS_KEPT} transfers, too many to identify every withdrawal, so all funded accounts`;
    warnings.push(
      `${cause} will be blocked: ${list(overpaidAccounts)}. Send the withdrawals again with their original IDs, then ${remedies.unblock}.`,
    );
  }
  if (transfers.length > 0) {
    const withdrawals = transfers.filter(({ type }) => type === 'withdrawal').length;
    const deposits = transfers.length - withdrawals;
    warnings.push(
      `The restore undoes ${isComplete ? '' : 'at least '}${count(deposits, 'deposit')} and ${count(withdrawals, 'withdrawal')}. Send them again with their original IDs.`,
    );
  }
  if (otherBlocked.length > 0) {
    warnings.push(
      `Accounts that are blocked now or at the recovery target will be blocked: ${list(otherBlocked)}. To let one trade, ${remedies.unblock}.`,
    );
  }
  const blockedOrders = [...blocked].reduce((sum, account) => sum + restored.orders.openCount(account), 0);
  if (blockedOrders > 0)
    warnings.push(`${count(blockedOrders, 'restored order')} of blocked accounts will be canceled.`);
  if (stopped.length > 0) {
    warnings.push(
      `Symbols that are halted or in a call phase now or at the recovery target will not trade: ${list(stopped)}. To resume one, ${remedies.resume}.`,
    );
  }
  return warnings;
}

/** Returns one line for every blocked account and undone transfer of a restore whose safety stops have been applied. */
export function restoreDetails(restored: Exchange, undone: readonly ReplacedState[]): string[] {
  const { transfers, overpaidAccounts } = allUndoneTransfers(restored, undone);
  const overpaid = new Set(overpaidAccounts);
  const accountLines = [...restored.blocked]
    .sort()
    .map((account) => `Blocked account: ${account}${overpaid.has(account) ? ' (undone withdrawal)' : ''}`);
  const needsTimes = (restored.ledger.transfers.ids?.size ?? 0) + transfers.length >= TRANSFER_IDS_KEPT;
  const decimals = new Map(undone.flatMap((state) => [...state.decimals]));
  const transferLines = transfers.map(({ id, type, account, asset, amount, timeMs }) => {
    const body = { id, type, account, asset, amount: decimalText(amount, decimals.get(asset) ?? 0) };
    const createdTime = needsTimes ? new Date(timeMs).toISOString() : undefined;
    return `Undone transfer: ${JSON.stringify({ ...body, createdTime, final: false })}`;
  });
  return [...accountLines, ...transferLines];
}

/** Lists a transfer once, although a later history may have entered it again. */
function allUndoneTransfers(restored: Exchange, undone: readonly ReplacedState[]): UndoneTransfers {
  const results = undone.map((state) => undoneTransfers(restored, state));
  const byTerms = new Map<string, Transfer>();
  for (const transfer of results.flatMap(({ transfers }) => transfers)) {
    const { id, type, amount, asset, account } = transfer;
    const terms = `${id} ${type} ${amount} ${asset} ${account}`;
    if (!byTerms.has(terms)) byTerms.set(terms, transfer);
  }
  return {
    transfers: [...byTerms.values()],
    isComplete: results.every(({ isComplete }) => isComplete),
    overpaidAccounts: [...new Set(results.flatMap(({ overpaidAccounts }) => overpaidAccounts))].sort(),
  };
}

function stoppedSymbols(restored: Exchange, undone: readonly ReplacedState[]): string[] {
  const names = new Set<string>();
  for (const { config, book } of restored.markets.values()) if (book.phase !== CONTINUOUS) names.add(config.name);
  for (const { config, phase } of undone.flatMap((state) => state.markets))
    if (phase !== CONTINUOUS) names.add(config.name);
  return [...names].sort();
}

function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? '' : 's'}`;
}

function list(names: readonly string[]): string {
  let length = 0;
  const shown = names.filter((name) => {
    length += name.length + ', '.length;
    return length <= MAX_LIST_LENGTH;
  });
  if (shown.length === 0) return `${names.length} in total`;
  return shown.length === names.length
    ? shown.join(', ')
    : `${shown.join(', ')} and ${names.length - shown.length} more`;
}
