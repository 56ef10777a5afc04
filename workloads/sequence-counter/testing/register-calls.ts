import { CodedError } from '@sluice/kit';
import type { CounterConfig } from '../core/record.ts';
import type { NumberRegister, Operation, Take } from '../gapless/register.ts';
import { type Applied, applyOperations } from '../gapless/transaction.ts';

/** Runs `operations` in one transaction, without the rollback checks of a replica. */
export function applyTo(
  register: NumberRegister,
  counters: readonly CounterConfig[],
  operations: readonly Operation[],
): Promise<Applied['results']> {
  return register.transact(operations, ({ record, ...state }) => {
    if (record === undefined) throw new Error('The ledger does not exist.');
    const { results, changes } = applyOperations({ ...state, record }, counters, operations);
    return { result: results, changes };
  });
}

/** Returns a request for one number of the counter `default`, unless `fields` specify otherwise. */
export function takeRequest(key: string, fields: Partial<Take> = {}): Take {
  return { kind: 'take', subject: '', key, counter: 'default', count: 1, ...fields };
}

/** Returns the first number of a grant, or the code of a rejection. */
export function firstOf(result: Applied['results'][number] | undefined): bigint | string | undefined {
  if (result instanceof CodedError) return result.code;
  return result !== undefined && 'ranges' in result ? result.ranges[0]?.first : undefined;
}
