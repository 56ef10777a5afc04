import type { Rejection } from '../../rejections.ts';
import type { ByteReader, ByteWriter } from '../bytes.ts';

/** The smallest order of a symbol, where 0 means no minimum. */
export interface Minimums {
  /** In lots. */
  readonly quantity: number;
  /** In ticks × lots. */
  readonly notional: number;
}

export const NO_MINIMUMS: Minimums = { quantity: 0, notional: 0 };

export function writeMinimums(writer: ByteWriter, { quantity, notional }: Minimums): void {
  writer.u32(quantity);
  writer.u53(notional);
}

/** Returns NO_MINIMUMS itself if there are none, so that orders skip the check. */
export function readMinimums(reader: ByteReader): Minimums {
  const minimums = { quantity: reader.u32(), notional: reader.u53() };
  return minimums.quantity + minimums.notional === 0 ? NO_MINIMUMS : minimums;
}

/** Checks an order, or each portion of an iceberg order. A `value` of 0 is unknown, and passes. */
export function minimumsRejection(minimums: Minimums, lots: number, value: number): Rejection | undefined {
  if (lots < minimums.quantity) return 'orderTooSmall';
  return value > 0 && value < minimums.notional ? 'notionalTooSmall' : undefined;
}
