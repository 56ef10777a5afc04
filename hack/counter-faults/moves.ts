import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HOME, type StoreSettings } from '@sluice/contract';
import { eventually } from '@sluice/runtime';
import type { LedgerRecord } from '../../workloads/sequence-counter/core/record.ts';
import { larger } from '../../workloads/sequence-counter/core/value.ts';
import { judgeHistory, keepHistory } from '../histories/history.ts';
import type { MoveStep } from './saboteur.ts';
import type { SteadyLoad } from './steady-load.ts';
import { WAITING, World } from './world.ts';

/** Once for each store, when the first replica has its address. */
const firstSteps: readonly MoveStep[] = ['before make', 'after make'];
const moveSteps: readonly MoveStep[] = ['before close', 'after close', 'before open', 'after open'];

/** A place with a copy of the ledger. */
interface Place {
  readonly name: string;
  read(): Promise<LedgerRecord | undefined>;
}

const markOf = (record: LedgerRecord | undefined): bigint => record?.marks.get('default')?.high ?? 0n;

/** Runs `event`, in which a replica dies at each of `steps`. Rejects when none does. */
async function crashing<T>(world: World, steps: readonly MoveStep[], event: () => Promise<T>): Promise<T> {
  const fuses = steps.map((step) => join(world.folder, step));
  const killed = world.killed + steps.length;
  for (const fuse of fuses) writeFileSync(fuse, '');
  const result = await event();
  await eventually(`a crash ${steps.join(' and ')}`, WAITING, () => world.killed === killed && !fuses.some(existsSync));
  await world.ready();
  return result;
}

/** Resolves to whether the ledger arrived with its high-water mark: that of the copy before, and above all that clients have. */
async function move(world: World, { history }: SteadyLoad, from: Place, to: Place): Promise<boolean> {
  const before = markOf(await from.read());
  await world.replicas.send(to.name);
  const least = history.reduce((top, { value, count = 1 }) => larger(top, value + BigInt(count)), before);
  const arrived = await eventually(`the ledger is open in ${to.name}`, WAITING, async () => {
    const record = await to.read();
    return record?.successor === undefined && record;
  });
  return markOf(arrived) >= least;
}

/**
 * Takes the ledger of a strict counter to each of `stores` and back to its Lease, which is also its way from one to the next. That is done once
 * for each step of a move, and the replica that comes to this step is killed there.
 */
export function runMoves(stores: readonly StoreSettings['type'][], report: (progress: string) => void) {
  return World.with({ ordering: 'Strict', leaseDurationSeconds: 2, outageBudgetSeconds: 60 }, async (world) => {
    // So many that blocks are reserved all the time.
    const load = await world.start({ count: 1_000 });
    const home = { name: HOME, read: () => world.home() };
    const arrivals: boolean[] = [];
    for (const type of stores) {
      report(`the replicas get the address of ${type}`);
      const { settings, read } = await world.addStore(type);
      const away = { name: settings.place, read };
      await crashing(world, firstSteps, () => world.roll());
      const moves = moveSteps.flatMap((step) => [
        { step, from: home, to: away },
        { step, from: away, to: home },
      ]);
      for (const { step, from, to } of moves) {
        report(`${arrivals.length + 1} of ${stores.length * moves.length}: to ${to.name}, with a crash ${step}`);
        await load.watch(async () => arrivals.push(await crashing(world, [step], () => move(world, load, from, to))));
      }
    }
    await load.end();
    await keepHistory('moves', load.history);
    const { numbers, duplicates, inversions, strict } = judgeHistory(load.history);
    const { failed, retried } = load;
    const lostMarks = arrivals.filter((isWhole) => !isWhole).length;
    const counts = { moves: arrivals.length, crashes: world.killed, numbers, duplicates, inversions };
    return { ...counts, lostMarks, failed, retried, holds: strict && lostMarks + failed === 0 };
  });
}
