import type { Clock } from '@sluice/runtime/clock';
import type { Ledger } from '../exchange/ledger/ledger.ts';

const RETRY_MS = 1_000;

/**
 * Calls `configure` every second until the ledger is upgraded, because a member can become the leader before the others
 * run this release. Returns a function that stops it.
 */
export function retryUntilUpgraded(clock: Clock, ledger: Ledger, configure: () => Promise<void>): () => void {
  let cancel: (() => void) | undefined;
  let isStopped = false;
  const wait = (): void => {
    // A failure may have left out the commands that follow the upgrade.
    if (!isStopped) cancel = clock.setTimer(RETRY_MS, () => void configure().then(check, wait));
  };
  const check = (): void => {
    if (!ledger.isUpgraded) wait();
  };
  check();
  return () => {
    isStopped = true;
    cancel?.();
  };
}
