import { decimalText } from '@sluice/contract';
import { padAmount } from './amount.ts';

/** Fee rates in parts per million. */
interface Rates {
  readonly maker: number;
  readonly taker: number;
}

export const NO_FEES: Rates = { maker: 0, taker: 0 };
const NO_DISCOUNT = { enabledForAccount: false, enabledForSymbol: false, discountAsset: '', discount: rateText(0) };

export function ratesView(rates: Rates): object {
  return { ...orderRatesView(rates), buyer: rateText(0), seller: rateText(0) };
}

/** Returns the rates in the response to `account/commission`. */
export function commissionView(rates: Rates): object {
  const none = ratesView(NO_FEES);
  return { standardCommission: ratesView(rates), specialCommission: none, taxCommission: none, discount: NO_DISCOUNT };
}

/** Returns the response to `order/test` with `computeCommissionRates`. */
export function orderCommissionView(rates: Rates): object {
  return {
    standardCommissionForOrder: orderRatesView(rates),
    specialCommissionForOrder: orderRatesView(NO_FEES),
    taxCommissionForOrder: orderRatesView(NO_FEES),
    discount: NO_DISCOUNT,
  };
}

function orderRatesView({ maker, taker }: Rates): object {
  return { maker: rateText(maker), taker: rateText(taker) };
}

export function rateText(partsPerMillion: number): string {
  return padAmount(decimalText(partsPerMillion, 6));
}
