import type { OrderBook } from '@sluice/api';
import { riskRulesOf } from '@sluice/api/internal/units';
import { FieldError } from '@sluice/contract';
import type { Rejection } from '../../framework/acceptance.ts';
import { configText } from '../spec/settings.ts';

/** A ConfigMap holds at most 1 MiB. */
const LARGEST_CONFIG = 1_000_000;

/** Rejects an invalid risk limit, with which no member could start, and a configuration too large for a ConfigMap. */
export function limitsRejection(book: OrderBook): Rejection | undefined {
  const invalid = fieldRejection('InvalidLimit', () => riskRulesOf(book.spec));
  if (invalid !== undefined) return invalid;
  const bytes = Buffer.byteLength(configText(book));
  if (bytes <= LARGEST_CONFIG) return undefined;
  const message = `The configuration for spec.symbols and spec.accounts is ${bytes} bytes, which exceeds the ConfigMap limit of ${LARGEST_CONFIG} bytes. Remove accounts or risk limits. The last accepted spec stays in effect.`;
  return { reason: 'TooLarge', message };
}

/** Turns the FieldError that `check` throws for a spec into a rejection. */
export function fieldRejection(reason: Rejection['reason'], check: () => unknown): Rejection | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    return { reason, message: `spec.${error.message}. The last accepted spec stays in effect.` };
  }
}
