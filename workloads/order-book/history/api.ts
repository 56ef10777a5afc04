// `@sluice/order-book/api`: the conventions of the HTTP APIs, for a service that adds routes to them.

export { padAmount } from '../api/binance/amount.ts';
export { binanceOrderOf } from '../api/binance/event-order.ts';
export { about, limitOf, type Parameters, parametersOf, requestedNames, required } from '../api/binance/parameters.ts';
export { BinanceError, binanceRejection, sendBinanceError } from '../api/binance/rejections.ts';
export { binanceName } from '../api/binance/symbols.ts';
export { checkRequests } from '../api/binance/unsupported.ts';
export { minSequenceOf, SEQUENCE_HEADER } from '../api/fresh-reads.ts';
export { ADMINISTRATOR_HEADER, SUBJECT_HEADER, SYMBOLS_HEADER } from '../api/history-proxy.ts';
export { BOOK_TOKEN, JWKS_PATH } from '../api/keys/history-tokens.ts';
export { isMarketData } from '../api/keys/market-routes.ts';
export { ADMIN_SCOPE } from '../api/rest/admin-routes.ts';
export { accountOf, accountParameter } from '../api/rest/request.ts';
export { orderResponse } from '../api/rest/responses.ts';
export { createdTime, parseCreatedTime, transferId } from '../api/rest/transfer-routes.ts';
export { accountOf as accountOfKey } from '../api/streams/account.ts';
export { assetsOf } from '../api/streams/assets.ts';
export {
  AVERAGE_MINUTES,
  DAY_MS,
  HOUR_MS,
  INTERVALS,
  type Interval,
  MINUTE_MS,
  recentCandleBounds,
  rollingPeriod,
  startOf,
} from '../api/streams/candles/intervals.ts';
export { errors } from '../errors.ts';
export { laterVersion } from '../later-version.ts';
