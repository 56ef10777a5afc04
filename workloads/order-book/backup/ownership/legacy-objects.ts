import { isSuccessor, parseJson, type Successor } from '@sluice/contract';
import type { Target } from '../target.ts';
import type { HistoryEntry } from './record.ts';
import { requireStore } from './record-store.ts';

// Release 1.0 keeps the fence and the state of the writer in objects beside the backups. They are read until a later
// writer has imported them into the ownership record. See docs/development/backup-format.md.

export interface LegacyState extends Pick<HistoryEntry, 'fence' | 'stop' | 'promotions' | 'isLost'> {
  readonly successor: Successor | undefined;
  readonly timeoutSeconds: number | undefined;
}

export async function readLegacyObjects(target: Target, folder: string): Promise<LegacyState> {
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
  return {
    fence,
    successor: isSuccessor(successor) ? successor : undefined,
    stop: id === undefined ? undefined : { id, sequence: Number(sequence), hasEnded: false },
    promotions: suffixes('promoted-'),
    isLost: notes.includes('lost') || undefined,
    timeoutSeconds: Math.max(0, ...suffixes('timeout-').map(Number)) || undefined,
  };
}

export function withLegacy(entry: HistoryEntry, legacy: LegacyState | undefined): HistoryEntry {
  if (legacy === undefined || entry.lease !== undefined) return entry;
  const promotions = [...new Set([...(entry.promotions ?? []), ...(legacy.promotions ?? [])])];
  return {
    ...entry,
    fence: entry.fence ?? legacy.fence,
    successor: legacy.successor ?? entry.successor,
    stop: legacy.stop ?? entry.stop,
    promotions: promotions.length > 0 ? promotions : undefined,
    isLost: legacy.isLost ?? entry.isLost,
  };
}
