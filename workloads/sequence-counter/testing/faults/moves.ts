import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HOME, type StoreSettings } from '@sluice/contract';
import { eventually } from '@sluice/runtime';
import type { LedgerRecord } from '../../core/record.ts';
import { larger } from '../../core/value.ts';
import { checkHistory, saveHistory } from '../histories/history.ts';
import { ReplicaEnvironment, WAIT_LIMITS } from './replica-environment.ts';
import type { MoveStep } from './saboteur.ts';
import type { SteadyLoad } from './steady-load.ts';

/** The steps of a ledger move that occur only once per store, when the first replica receives the store's address. */
const firstSteps: readonly MoveStep[] = ['before make', 'after make'];
const moveSteps: readonly MoveStep[] = ['before close', 'after close', 'before open', 'after open'];

/** A store that holds a copy of the ledger. */
interface LedgerLocation {
  readonly name: string;
  read(): Promise<LedgerRecord | undefined>;
}

const markOf = (record: LedgerRecord | undefined): bigint => record?.marks.get('default')?.high ?? 0n;

/** Runs `event` and crashes a replica at each of `steps`. Rejects if one of the crashes does not happen. */
async function withCrashes<T>(
  environment: ReplicaEnvironment,
  steps: readonly MoveStep[],
  event: () => Promise<T>,
): Promise<T> {
  const triggerFiles = steps.map((step) => join(environment.folder, step));
  const killed = environment.killed + steps.length;
  for (const triggerFile of triggerFiles) writeFileSync(triggerFile, '');
  const result = await event();
  await eventually(
    `a replica crashes at these migration steps: ${steps.join(', ')}`,
    WAIT_LIMITS,
    () => environment.killed === killed && !triggerFiles.some(existsSync),
  );
  await environment.ready();
  return result;
}

/**
 * Moves the counter's ledger to another store and resolves to whether its high-water mark was preserved. The new mark
 * must be at least the mark in the previous store, and above every number that clients have received.
 */
async function move(
  environment: ReplicaEnvironment,
  { history }: SteadyLoad,
  from: LedgerLocation,
  to: LedgerLocation,
): Promise<boolean> {
  const before = markOf(await from.read());
  await environment.replicas.send(to.name);
  const least = history.reduce((top, { value, count = 1 }) => larger(top, value + BigInt(count)), before);
  const arrived = await eventually(`the ledger is open in ${to.name}`, WAIT_LIMITS, async () => {
    const record = await to.read();
    return record?.successor === undefined && record;
  });
  return markOf(arrived) >= least;
}

/**
 * Moves the ledger of a `Strict` counter to each of `stores` and back to its Lease, which is also the route from one
 * store to the next. The round trip is repeated for each step of a move, and the replica that reaches that step is
 * killed.
 */
export function runMoves(stores: readonly StoreSettings['type'][], report: (progress: string) => void) {
  return ReplicaEnvironment.with(
    { ordering: 'Strict', leaseDurationSeconds: 2, outageBudgetSeconds: 60 },
    async (environment) => {
      // Request so many numbers per call that the replica that holds the lease continuously reserves new blocks.
      const load = await environment.start({ count: 1_000 });
      const home = { name: HOME, read: () => environment.home() };
      const arrivals: boolean[] = [];
      for (const type of stores) {
        report(`restarting the replicas with the ${type} store configured`);
        const { settings, read } = await environment.addStore(type);
        const away = { name: settings.place, read };
        await withCrashes(environment, firstSteps, () => environment.roll());
        const moves = moveSteps.flatMap((step) => [
          { step, from: home, to: away },
          { step, from: away, to: home },
        ]);
        for (const { step, from, to } of moves) {
          report(
            `${arrivals.length + 1} of ${stores.length * moves.length}: migrating the ledger to ${to.name}, with a crash at step "${step}"`,
          );
          await load.watch(async () =>
            arrivals.push(await withCrashes(environment, [step], () => move(environment, load, from, to))),
          );
        }
      }
      await load.end();
      await saveHistory('moves', load.history);
      const { numbers, duplicates, inversions, strict } = checkHistory(load.history);
      const { failed, retried } = load;
      const lostMarks = arrivals.filter((isWhole) => !isWhole).length;
      const counts = { moves: arrivals.length, crashes: environment.killed, numbers, duplicates, inversions };
      return { ...counts, lostMarks, failed, retried, holds: strict && lostMarks + failed === 0 };
    },
  );
}
