// `@sluice/order-book/api`: the conventions of the HTTP APIs, for a service that adds routes to them.

export { padAmount } from '../api/binance/amount.ts';
export { about, limitOf, type Parameters, parametersOf, requestedNames, required } from '../api/binance/parameters.ts';
export { BinanceError, binanceRejection, sendBinanceError } from '../api/binance/rejections.ts';
export { binanceName } from '../api/binance/symbols.ts';
export { minSequenceOf, SEQUENCE_HEADER } from '../api/fresh-reads.ts';
export { accountOf } from '../api/rest/request.ts';
export { orderResponse } from '../api/rest/responses.ts';
export { accountOf as accountOfKey } from '../api/streams/account.ts';
export { assetsOf } from '../api/streams/assets.ts';
export { errors } from '../errors.ts';
export { decimalText } from '../exchange/decimal.ts';
export { laterVersion } from '../later-version.ts';
export { binanceOrderOf } from './binance-order.ts';
