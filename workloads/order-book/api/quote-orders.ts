import { CodedError } from '@sluice/kit';
import { type OrderRequest, parseClientOrderId, parseTerms } from '../admission/order-request.ts';
import { marketOf } from '../admission/rejections.ts';
import { errors } from '../errors.ts';
import type { Exchange } from '../exchange/exchange.ts';
import { CONTINUOUS, MAX_QUANTITY } from '../matching/book.ts';

/**
 * Refuses an order with `quoteQuantity` that would trade only a part of that amount, and then count as filled. Throws
 * SLUICE_INVALID_QUANTITY or SLUICE_NO_LIQUIDITY. Commands that are still waiting for the disk are not considered.
 */
export function checkQuoteOrder(exchange: Exchange, account: string, body: OrderRequest): void {
  if (body.quoteQuantity === undefined) return;
  const { orders } = exchange;
  const market = marketOf(exchange, body.symbol);
  const { book, lot } = market;
  const { side, quoteQuantity: maxValue = 0 } = parseTerms(body, market, 0);
  const clientId = parseClientOrderId(body.clientOrderId);
  const isRetry = clientId !== '' && orders.byClientId(account, clientId) !== undefined;
  if (isRetry || book.phase !== CONTINUOUS) return;

  const avoided = (body.selfTrade ?? 'allow') === 'allow' ? 0 : orders.accounts.find(account);
  const { lots, value, lastPrice } = book.sweep({ side, avoided, maxValue, maxLots: MAX_QUANTITY + 1 });
  if (lots > MAX_QUANTITY) {
    const message = `The amount ${body.quoteQuantity} trades more than the largest quantity of an order, ${lot.format(MAX_QUANTITY)}. Split the order.`;
    throw new CodedError(errors.invalidQuantity, message);
  }
  // The exchange itself rejects an order for less than one lot.
  if (lots === 0 || maxValue - value < lastPrice) return;
  const hasNextLot = book.sweep({ side, avoided, maxValue: Number.POSITIVE_INFINITY, maxLots: lots + 1 }).lots > lots;
  if (hasNextLot) return;
  const message = `The opposite orders cover only a part of the amount ${body.quoteQuantity}. Reduce the amount, or specify a quantity.`;
  throw new CodedError(errors.noLiquidity, message);
}
