import { readFile } from 'node:fs/promises';
import { writeWhole } from './files.ts';
import type { Layout } from './layout.ts';

/** The source of the container engine and the images. It is chosen when the cluster is created (find-path.ts). */
export interface Path {
  /** `running` is the user's Docker daemon. `private` is a dedicated daemon in the cache folder. */
  readonly engine: 'running' | 'private';
  /** `pulled` uses published images. `built` builds them from Debian packages and Go modules. */
  readonly images: 'pulled' | 'built';
}

/** The information that `up` saves about the cluster for later commands. */
export interface State {
  readonly path: Path;
  /** Base image for Node.js programs. */
  readonly baseImage: string;
  readonly nodeImage: string;
}

export async function readState({ state }: Layout): Promise<State | undefined> {
  try {
    return JSON.parse(await readFile(state, 'utf8')) as State;
  } catch {
    return undefined;
  }
}

export async function writeState({ state }: Layout, value: State): Promise<void> {
  await writeWhole(state, `${JSON.stringify(value, null, 2)}\n`);
}
