import type { Archive } from '../archive.ts';
import { type Contents, type Point, snapshotName } from '../contents.ts';

/** What the configured encryption keys can read of a history. */
export interface Readable {
  readonly contents: Contents;
  /** The IDs of the keys that the other snapshots need. */
  readonly missingKeys: readonly string[];
}

/** Knows which key each snapshot of a history needs. The log after a snapshot has the same key. */
export class SnapshotKeys {
  private readonly archive: Archive;
  /** The key IDs by snapshot name. Undefined for a snapshot that names no key. */
  private ids = new Map<string, string | undefined>();

  constructor(archive: Archive) {
    this.archive = archive;
  }

  record(name: string, keyId: string | undefined): void {
    this.ids.set(name, keyId);
  }

  async readable(contents: Contents): Promise<Readable> {
    const { snapshots, segments } = contents;
    await this.resolve(snapshots.map(snapshotName));
    const available = (await this.archive.keys()).all.map(({ id }) => id);
    const missingKeyOf = (snapshot: Point | undefined): string | undefined => {
      const id = snapshot && this.ids.get(snapshotName(snapshot));
      return id === undefined || available.includes(id) ? undefined : id;
    };
    const missingKeys = [...new Set(snapshots.flatMap((snapshot) => missingKeyOf(snapshot) ?? []))];
    if (missingKeys.length === 0) return { contents, missingKeys };
    const baseOf = (first: number): Point | undefined => snapshots.findLast(({ sequence }) => sequence < first);
    const readable = {
      snapshots: snapshots.filter((snapshot) => missingKeyOf(snapshot) === undefined),
      segments: segments.filter(({ first }) => missingKeyOf(baseOf(first)) === undefined),
    };
    return { contents: { ...contents, ...readable }, missingKeys };
  }

  /** Drops what is known about the snapshots that retention has deleted. */
  forgetBefore(oldest: Point): void {
    const name = snapshotName(oldest);
    this.ids = new Map([...this.ids].filter(([other]) => other >= name));
  }

  /** Keys change rarely, so the snapshots between two with the same key are taken to have it too, and are not downloaded. */
  private async resolve(names: readonly string[]): Promise<void> {
    const [first, last] = [names[0], names.at(-1)];
    if (first === undefined || last === undefined || names.every((name) => this.ids.has(name))) return;
    const id = await this.idOf(first);
    if (id === (await this.idOf(last))) {
      for (const name of names) if (!this.ids.has(name)) this.ids.set(name, id);
      return;
    }
    const middle = names.length >> 1;
    await this.resolve(names.slice(0, middle));
    await this.resolve(names.slice(middle));
  }

  private async idOf(name: string): Promise<string | undefined> {
    if (!this.ids.has(name)) this.ids.set(name, await this.archive.keyIdOf(name));
    return this.ids.get(name);
  }
}
