import { LedgerRefused } from '../core/regression-check.ts';
import { isRepairBatch } from '../gapless/gapless-numbers.ts';
import type { NumberRegister } from '../gapless/register.ts';
import type { GuardedLedger } from './guarded-ledger.ts';

const REMEDY =
  'Raise each series of a family that lost numbers with PUT /v1/series. Then run "sluice-counter advance" with --manifest, and with <counter>=<last number> for every other counter';

/**
 * Gives a gapless counter the rollback detection of `ledger`, which must be the register's ledger. The check before a
 * transaction detects a restore, and the one after it copies the high-water marks before any number is issued.
 */
export function guardRegister(register: NumberRegister, ledger: GuardedLedger): NumberRegister {
  const check = async (): Promise<void> => {
    await ledger.read(new AbortController().signal);
    if (ledger.stopReason !== undefined) throw new LedgerRefused(`${ledger.stopReason}. ${REMEDY}`);
  };
  return {
    ...register,
    transact: async (operations, decide) => {
      const isRepairing = ledger.stopReason !== undefined && isRepairBatch(operations);
      if (isRepairing) return register.transact(operations, decide);
      await check();
      const result = await register.transact(operations, decide);
      await check();
      return result;
    },
    close: async () => {
      await register.close();
      await ledger.close();
    },
  };
}
