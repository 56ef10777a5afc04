import type { Archive } from '../archive.ts';
import { addUndone, setSuccessor } from './record.ts';
import { successionOf } from './succession.ts';

/**
 * Takes the order book back for `own` from whatever has succeeded the `replaced` histories of its data. The successors
 * are fenced in case they return, and the floor of `own` covers their order IDs. An interrupted call can be repeated.
 */
export async function undoPromotions(own: Archive, replaced: readonly Archive[]): Promise<void> {
  for (const archive of replaced) {
    const [first, ...later] = await successionOf(archive);
    const successor = { folder: own.path, sequence: first?.successor?.sequence ?? 0 };
    const undone = later.map((link) => link.archive.path).filter((path) => path !== own.path);
    if (undone.length > 0) await own.ownership.update((record) => addUndone(record, own.path, undone));
    let floor = first?.entry?.floor ?? 0;
    for (const { archive: history, entry, fence, endsWith } of later) {
      floor = Math.max(floor, entry?.floor ?? 0, (await history.contents()).end);
      if (history.path === own.path || fence.holder !== undefined || endsWith === 'promotion') continue;
      await history.ownership.update((record) => setSuccessor(record, history.path, successor, floor));
      if (await history.fence.acquire(`${own.history}-undo`)) await history.fence.nameSuccessor(successor);
    }
    if (archive.path !== own.path)
      await own.ownership.update((record) => setSuccessor(record, own.path, undefined, floor));
    await archive.ownership.update((record) => setSuccessor(record, archive.path, undefined, floor));
  }
}
