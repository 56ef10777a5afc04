import { existsSync, readFileSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { disk } from '../log/journal/disk.ts';

/** An optional text on the member's volume, which survives a crash. */
export interface StoredText {
  readonly text: string | undefined;
  /** Changes `text` at once. Rejects if the volume cannot be written, and then retries the write at the next call. */
  set(text: string | undefined): Promise<void>;
}

/** Opens a text on the member's volume by its name. */
export type OpenText = (name: string) => StoredText;

export function textsIn(folder: string): OpenText {
  return (name) => new VolumeFile(join(folder, name));
}

export class VolumeFile implements StoredText {
  text: string | undefined;
  private stored: string | undefined;
  private readonly path: string;

  constructor(path: string) {
    this.path = path;
    this.text = existsSync(path) ? readFileSync(path, 'utf8') : undefined;
    this.stored = this.text;
  }

  async set(text: string | undefined): Promise<void> {
    const { path } = this;
    this.text = text;
    if (text === this.stored) return;
    if (text === undefined) {
      await rm(path, { force: true });
    } else {
      await writeFile(`${path}.new`, text, { flush: true });
      await rename(`${path}.new`, path);
    }
    await disk.syncDirectory(dirname(path));
    this.stored = text;
  }
}
