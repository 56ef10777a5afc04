import { readFileSync } from 'node:fs';
import { Session } from 'node:inspector';
import { fileURLToPath } from 'node:url';

interface Range {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly count: number;
}
interface Script {
  readonly url: string;
  readonly functions: readonly { readonly ranges: readonly Range[]; readonly isBlockCoverage: boolean }[];
}

/** Executed code: for each file, one byte per character, which is 1 if that character ran. */
export type Footprint = ReadonlyMap<string, Uint8Array>;

/**
 * Tracks which code in selected files has run, using V8's block counters. It covers only code loaded after its
 * construction, because functions that are already compiled have no counters. Node replaces types with whitespace when
 * it loads TypeScript, so offsets match the source.
 */
export class Coverage {
  private readonly session = new Session();
  private readonly isWatched: (url: string) => boolean;
  private readonly seen = new Map<string, Uint8Array>();
  private readonly sizes = new Map<string, number>();

  /** `isWatched` selects the `file:` URLs to track. */
  constructor(isWatched: (url: string) => boolean) {
    this.isWatched = isWatched;
    this.session.connect();
    this.session.post('Profiler.enable');
    this.session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  }

  /**
   * Returns the coverage since the last call for files with code not yet recorded by `keep`, or undefined if there are
   * none.
   */
  takeNew(): Footprint | undefined {
    const found = new Map<string, Uint8Array>();
    for (const { url, functions } of this.take()) {
      const ran = this.paint(url, functions);
      const known = this.seen.get(url);
      if (known === undefined ? ran.includes(1) : hasMore(ran, known)) found.set(url, ran);
    }
    return found.size === 0 ? undefined : found;
  }

  /** Records `footprint` as covered. Returns the number of newly covered characters. */
  keep(footprint: Footprint): number {
    let added = 0;
    for (const [url, ran] of footprint) {
      const known = this.seen.get(url) ?? new Uint8Array(ran.length);
      for (let at = 0; at < ran.length; at++) {
        if (ran[at] !== 1 || known[at] === 1) continue;
        known[at] = 1;
        added++;
      }
      this.seen.set(url, known);
    }
    return added;
  }

  stop(): void {
    this.session.post('Profiler.stopPreciseCoverage');
    this.session.disconnect();
  }

  private take(): Script[] {
    let scripts: Script[] = [];
    // A session on the same thread invokes the callback before `post` returns.
    this.session.post('Profiler.takePreciseCoverage', (error, { result }) => {
      if (error !== null) throw error;
      scripts = result.filter(({ url }) => this.isWatched(url));
    });
    return scripts;
  }

  /**
   * Marks the characters that ran. Ranges are ordered from outer to inner, so the last range over a character
   * determines its count.
   */
  private paint(url: string, functions: Script['functions']): Uint8Array {
    const size = this.sizes.getOrInsertComputed(url, () => readFileSync(fileURLToPath(url), 'utf8').length);
    const ran = new Uint8Array(size);
    for (const { ranges } of functions) {
      for (const { startOffset, endOffset, count } of ranges) ran.fill(count > 0 ? 1 : 0, startOffset, endOffset);
    }
    return ran;
  }
}

function hasMore(ran: Uint8Array, known: Uint8Array): boolean {
  for (let at = 0; at < ran.length; at++) if ((ran[at] as number) > (known[at] as number)) return true;
  return false;
}
