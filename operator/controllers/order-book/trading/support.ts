import type { OrderBook, OrderBookSpec } from '@sluice/api';
import { leaderReport, templateRecords } from '@sluice/contract';
import { isUpdating } from '../../children/stateful-set-update.ts';
import { requestedImage } from '../../children/workload-container.ts';
import type { Rejection } from '../../framework/acceptance.ts';
import { hasRecoverContainer } from '../backup/recovery.ts';
import { readReport } from '../members/members.ts';
import type { Effective, Observed } from '../observed.ts';
import { firstLedger2Setting } from './ledger-2.ts';

// Balances and API keys add commands to the log that earlier images cannot read. An image's version does not show
// whether it can, so the leader reports that on its Lease.

const FIELDS = 'spec.balances, spec.apiKeys and spec.publicMarketData';

export const DEFERRED_MESSAGE = `${FIELDS} take effect after all members and the backup pod run an image that supports them.`;

export function usesTradingAccounts({ spec }: OrderBook): boolean {
  return spec.balances !== undefined || spec.apiKeys !== undefined || spec.publicMarketData === true;
}

export function specWithoutTradingAccounts(spec: OrderBookSpec): OrderBookSpec {
  const { balances: _balances, apiKeys: _apiKeys, publicMarketData: _public, symbols, accounts, ...rest } = spec;
  return {
    ...rest,
    symbols: symbols.map(
      ({
        baseAsset: _base,
        quoteAsset: _quote,
        fees: _fees,
        minQuantity: _quantity,
        minNotional: _notional,
        ...symbol
      }) => symbol,
    ),
    ...(accounts !== undefined && { accounts: accounts.map(({ fees: _fees, ...account }) => account) }),
  };
}

/** Whether these settings must wait, because a pod may run an image that predates them. `version` is the one to run. */
export function mustDeferSettings(observed: Observed, version: string): boolean {
  const { book, statefulSet, pods, backup, images } = observed;
  if (!usesTradingAccounts(book) || statefulSet === undefined || !hasServed(observed)) return false;
  if (!reportsSupport(observed)) return true;
  if (templateRecords.has(statefulSet.spec?.template, 'usesTradingAccounts')) return false;
  return (
    requestedImage(statefulSet) !== images[version] || isUpdating(statefulSet, pods) || isUpdating(backup.statefulSet)
  );
}

/** Data that no member has served yet, such as a restored backup, may need the settings to start. */
function hasServed({ statefulSet, lease }: Observed): boolean {
  return statefulSet !== undefined && readReport(lease) !== undefined && !hasRecoverContainer(statefulSet);
}

function reportsSupport({ lease }: Observed): boolean {
  return leaderReport.read(lease).supportsTradingAccounts === true;
}

/** Rejects the deferred settings once a leader that runs the desired image has shown that it does not support them. */
export function supportRejection(observed: Effective, hasCurrentLeader: boolean): Rejection | undefined {
  if (!observed.hasDeferredSettings) return ledger2Rejection(observed);
  if (!hasCurrentLeader || reportsSupport(observed)) return undefined;
  const { version } = observed.book.spec;
  const message = `The image of version ${version} does not support ${FIELDS}. Set spec.version to a version with a later image, or remove these fields. The order book keeps running without them.`;
  return { reason: 'UnsupportedByImage', message };
}

/** These settings cannot be deferred, because a symbol or an asset cannot be left out of a running book. */
function ledger2Rejection(observed: Observed): Rejection | undefined {
  if (!hasServed(observed) || leaderReport.read(observed.lease).supportsLedger2 === true) return undefined;
  const setting = firstLedger2Setting(observed.book);
  if (setting === undefined) return undefined;
  const message = `The running image does not support ${setting}. Undo that change, set spec.version to a version with a later image, and repeat the change when the upgrade is complete. The last accepted spec stays in effect.`;
  return { reason: 'UnsupportedByImage', message };
}
