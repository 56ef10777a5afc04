import { decimalPlaces } from '@sluice/contract';
import type { DecimalStep } from '../../exchange/decimal.ts';

/**
 * Binance sends this many decimal places for every symbol. Some clients remove a level by comparing its quantity with
 * "0.00000000".
 */
const DECIMALS = 8;

/** Formats `steps` as a Binance amount. A step size with more than eight decimal places keeps all of them. */
export function amountText(step: DecimalStep, steps: number): string {
  return padAmount(step.format(steps), step.scale);
}

/** Like `amountText`, for a decimal string that has `scale` decimal places. */
export function padAmount(text: string, scale = decimalPlaces(text)): string {
  return `${text}${scale === 0 ? '.' : ''}${'0'.repeat(Math.max(0, DECIMALS - scale))}`;
}
