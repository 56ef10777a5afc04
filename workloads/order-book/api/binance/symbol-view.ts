import { decimalPlaces } from '@sluice/contract';
import { NO_LIMITS, type RiskLimits } from '../../exchange/command.ts';
import { tradedValue } from '../../exchange/decimal.ts';
import { MAX_PORTIONS_PER_ORDER } from '../../exchange/deferred-work.ts';
import type { Increment } from '../../exchange/ledger/asset.ts';
import type { Market } from '../../exchange/market.ts';
import { CALL, CONTINUOUS, HALTED, MAX_QUANTITY, type Phase } from '../../matching/book.ts';
import { MAX_PRICE } from '../../matching/ladder.ts';
import { assetsOf } from '../streams/assets.ts';
import { amountText } from './amount.ts';
import { binanceName } from './symbols.ts';
import { ORDER_TYPES, PREVENTION_MODES } from './views.ts';

/** nautilus_trader skips a symbol whose assets have more decimals. */
const MAX_PRECISION = 16;

const STATUSES: Readonly<Record<Phase, string>> = {
  [CONTINUOUS]: 'TRADING',
  [HALTED]: 'HALT',
  [CALL]: 'AUCTION_MATCH',
};

export function symbolStatusOf({ book }: Market, isListed: boolean): string {
  return STATUSES[isListed ? book.phase : HALTED];
}

/** One entry of `symbols` of `GET /api/v3/exchangeInfo`. */
export function symbolView(market: Market, isListed: boolean, limits = NO_LIMITS): object {
  const { config, tick, lot, settlement } = market;
  const { base, quote } = assetsOf(config.name);
  const basePrecision = precisionOf(settlement?.baseUnit, lot.text);
  const quotePrecision = precisionOf(settlement?.quoteUnit, tick.text);
  return {
    symbol: binanceName(config.name),
    status: symbolStatusOf(market, isListed),
    baseAsset: settlement?.base.name ?? base,
    baseAssetPrecision: basePrecision,
    quoteAsset: settlement?.quote.name ?? quote,
    quotePrecision,
    quoteAssetPrecision: quotePrecision,
    baseCommissionPrecision: basePrecision,
    quoteCommissionPrecision: quotePrecision,
    orderTypes: ORDER_TYPES,
    icebergAllowed: true,
    ocoAllowed: true,
    otoAllowed: false,
    opoAllowed: false,
    allowTrailingStop: false,
    pegInstructionsAllowed: false,
    quoteOrderQtyMarketAllowed: true,
    cancelReplaceAllowed: true,
    amendAllowed: true,
    isSpotTradingAllowed: true,
    isMarginTradingAllowed: false,
    filters: filtersOf(market, limits),
    permissions: ['SPOT'],
    permissionSets: [['SPOT']],
    defaultSelfTradePreventionMode: 'NONE',
    allowedSelfTradePreventionModes: Object.keys(PREVENTION_MODES),
  };
}

/** Returns the decimals of the amounts that the symbol trades, or those of `size` in a book without balances. */
function precisionOf(increment: Increment | undefined, size: string): number {
  const text = increment?.asset.format(increment.amount) ?? size;
  return Math.min(MAX_PRECISION, decimalPlaces(text));
}

function filtersOf(market: Market, { maxQuantity, maxNotional, maxDistance }: RiskLimits): object[] {
  const { tick, lot, book, minimums } = market;
  const multiplier = (basisPoints: number): string => String(Math.max(0, 10_000 + basisPoints) / 10_000);
  return [
    {
      filterType: 'PRICE_FILTER',
      minPrice: amountText(tick, Math.max(1, book.band.lowest)),
      maxPrice: amountText(tick, Math.min(MAX_PRICE, book.band.highest)),
      tickSize: amountText(tick, 1),
    },
    {
      filterType: 'LOT_SIZE',
      minQty: amountText(lot, minimums.quantity || 1),
      maxQty: amountText(lot, Math.min(MAX_QUANTITY, maxQuantity || MAX_QUANTITY)),
      stepSize: amountText(lot, 1),
    },
    { filterType: 'ICEBERG_PARTS', limit: MAX_PORTIONS_PER_ORDER },
    // Hummingbot, which needs balances, does not trade a symbol without this filter.
    (maxNotional > 0 || market.settlement !== undefined) && {
      filterType: 'NOTIONAL',
      minNotional: tradedValue(market, BigInt(minimums.notional || 1)),
      applyMinToMarket: minimums.notional > 0,
      maxNotional: tradedValue(market, BigInt(maxNotional) || BigInt(MAX_PRICE) * BigInt(MAX_QUANTITY)),
      applyMaxToMarket: true,
      avgPriceMins: 0,
    },
    // The book limits only how far an order reaches through the last price.
    maxDistance > 0 && {
      filterType: 'PERCENT_PRICE_BY_SIDE',
      bidMultiplierUp: multiplier(maxDistance),
      bidMultiplierDown: '0',
      askMultiplierUp: String(MAX_PRICE),
      askMultiplierDown: multiplier(-maxDistance),
      avgPriceMins: 0,
    },
  ].filter((filter) => filter !== false);
}
