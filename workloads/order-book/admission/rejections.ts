import { CodedError } from '@sluice/kit';
import { orderView } from '../api/rest/views.ts';
import { errors } from '../errors.ts';
import type { Exchange, Outcome } from '../exchange/exchange.ts';
import type { BalanceLedger } from '../exchange/ledger/ledger.ts';
import type { Market } from '../exchange/market.ts';
import type { Order } from '../exchange/order.ts';

/** Returns the coded error for a rejected command, with the affected order attached. */
export function rejectionError({ rejection, order, repeated }: Extract<Outcome, { kind: 'rejected' }>): CodedError {
  const isOld = repeated === true && rejection !== 'duplicateClientOrderId';
  return new CodedError(errors[rejection], isOld ? `${REJECTED_BEFORE}${errors[rejection].sentence}` : undefined, {
    members: order === undefined ? {} : { order: orderView(order) },
  });
}

/** Message prefix for a replayed rejection, whose original reason may no longer apply. */
const REJECTED_BEFORE =
  'The earlier order with this clientOrderId was rejected. To try again, use a new clientOrderId. The original reason was: ';

/** Returns the market of a symbol, even if it accepts no new orders. Throws SLUICE_UNKNOWN_SYMBOL. */
export function marketOf({ markets }: Exchange, symbol: string): Market {
  const market = markets.get(symbol);
  if (market === undefined) throw new CodedError(errors.unknownSymbol);
  return market;
}

/**
 * Returns the account's order `id`. Throws SLUICE_ORDER_NOT_FOUND if it does not exist or belongs to another account.
 */
export function ownOrder({ orders }: Exchange, account: string, id: number): Order {
  return found(orders.ofAccount(account, id));
}

/** Returns `order`, or throws SLUICE_ORDER_NOT_FOUND if it is undefined. */
export function found(order: Order | undefined): Order {
  if (order === undefined) throw new CodedError(errors.orderNotFound);
  return order;
}

/** Throws SLUICE_BALANCES_DISABLED unless the order book keeps balances. */
export function ledgerOf({ ledger }: Exchange): BalanceLedger {
  if (!ledger.isOn) throw new CodedError(errors.balancesDisabled);
  return ledger;
}
