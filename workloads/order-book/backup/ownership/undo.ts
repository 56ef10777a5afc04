import type { Archive } from '../archive.ts';
import { backedUpMs, type LeaseWatch } from './lease.ts';
import { addUndone, setSuccessor } from './record.ts';
import { successionOf } from './succession.ts';

/**
 * Takes the order book back for `own` from whatever has succeeded the `replaced` histories of its data. The successors
 * are fenced in case they return, and the floor of `own` covers their order IDs. Resolves to false while they may
 * still accept commands. An interrupted call can be repeated.
 */
export async function undoPromotions(own: Archive, replaced: readonly Archive[], watch: LeaseWatch): Promise<boolean> {
  for (const archive of replaced) {
    const [first, ...links] = await successionOf(archive);
    const later = links.filter((link) => link.archive.path !== own.path);
    const successor = { folder: own.path, sequence: first?.successor?.sequence ?? 0 };
    const undone = later.map((link) => link.archive.path);
    if (undone.length > 0) await own.ownership.update((record) => addUndone(record, own.path, undone));
    let floor = first?.entry.floor ?? 0;
    for (const { archive: history, entry, fence, endsWith } of links) {
      floor = Math.max(floor, entry.floor, (await history.contents()).end);
      if (history.path === own.path || fence.holder !== undefined || endsWith === 'promotion') continue;
      await history.ownership.update((record) => setSuccessor(record, history.path, successor, floor));
      await history.fence.acquire(`${own.history}-undo`);
    }
    const last = later.at(-1);
    const states = await Promise.all(later.map((link) => link.archive.fence.inspect()));
    if (last !== undefined && watch.observe(states, await backedUpMs(last.archive)) !== 'expired') return false;
    if (archive.path !== own.path)
      await own.ownership.update((record) => setSuccessor(record, own.path, undefined, floor));
    await archive.ownership.update((record) => setSuccessor(record, archive.path, undefined, floor));
  }
  return true;
}
