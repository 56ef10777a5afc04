import { isSuccessor, parseJson } from '@sluice/contract';
import type { Target } from '../target.ts';
import type { HistoryEntry } from './record.ts';
import { requireStore } from './record-store.ts';

// Release 1.0 keeps the fence and the state of the writer in objects beside the backups. They are read until a later
// writer has imported them into the ownership record. See docs/development/backup-format.md.

/** Resolves to the writer's fence timeout, and to a function that adds the rest to an entry that has no lease yet. */
export async function readLegacyObjects(target: Target, folder: string) {
  const read = async (name: string): Promise<string | undefined> => {
    const content = await target.read(folder + name);
    return content && Buffer.from(content).toString();
  };
  const fence = await read('fenced');
  if (fence !== undefined) await requireStore(target, folder);
  const successor = fence === undefined ? undefined : parseJson(await read('successor'));
  const notes = (await Array.fromAsync(target.list(`${folder}writer/`))).flat().map(({ name }) => name);
  const suffixes = (prefix: string): string[] =>
    notes.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));
  const stops = suffixes('stopped-').filter((stop) => !notes.includes(`resumed-${stop}`));
  const lastStop = stops.toSorted((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10)).at(-1);
  const [, sequence, id] = /^(\d+)-(.+)$/.exec(lastStop ?? '') ?? [];
  const importInto = (entry: HistoryEntry): HistoryEntry => {
    if (entry.lease !== undefined) return entry;
    const promotions = [...new Set([...(entry.promotions ?? []), ...suffixes('promoted-')])];
    return {
      ...entry,
      fence: entry.fence ?? fence,
      successor: isSuccessor(successor) ? successor : entry.successor,
      stop: id === undefined ? entry.stop : { id, sequence: Number(sequence), hasEnded: false },
      promotions: promotions.length > 0 ? promotions : undefined,
      isLost: notes.includes('lost') || entry.isLost,
    };
  };
  return { importInto, timeoutSeconds: Math.max(0, ...suffixes('timeout-').map(Number)) || undefined };
}
