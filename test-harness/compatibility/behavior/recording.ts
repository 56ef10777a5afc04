/** What a release accepts and refuses. Each release has a folder in `recordings`, with one JSON value per line. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export type Reader = 'symbols' | 'counter' | 'auth' | 'manifests';

export interface InputFile {
  readonly reader: Reader;
  readonly text: string;
  /** Set if the bytes are not UTF-8. */
  readonly encoding?: 'base64';
}

interface RecordedFile extends InputFile {
  /** What the release read. Absent if it refused the file. */
  readonly result?: object;
}

export interface RecordedRequest {
  /** The method and the URL, such as `GET /v1/orders`. */
  readonly line: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Set if the request goes to the admin socket. */
  readonly isAdmin?: true;
  readonly status: number;
}

/** The settings of a new server. `config` is the book's configuration, or the list of counters. */
export interface Server {
  readonly service: 'order-book' | 'sequence-counter';
  readonly config: unknown;
  /** The time at which the server's clock stands. */
  readonly timeMs: number;
}

/** Requests in the order in which one server receives them. */
export interface Session extends Server {
  readonly requests: readonly RecordedRequest[];
}

export interface Recording {
  readonly files: readonly RecordedFile[];
  readonly sessions: readonly Session[];
}

const folder = join(import.meta.dirname, 'recordings');

export const isAccepted = ({ status }: Pick<RecordedRequest, 'status'>): boolean => status < 400;

export function recordedReleases(): string[] {
  return readdirSync(folder);
}

export function readRecording(release: string): Recording {
  const sessions: (Server & { requests: RecordedRequest[] })[] = [];
  for (const entry of readLines<Server | RecordedRequest>(join(folder, release, 'requests.jsonl'))) {
    if ('service' in entry) sessions.push({ ...entry, requests: [] });
    else sessions.at(-1)?.requests.push(entry);
  }
  return { files: readLines(join(folder, release, 'files.jsonl')), sessions };
}

export function writeRecording(release: string, { files, sessions }: Recording): void {
  mkdirSync(join(folder, release), { recursive: true });
  const entries = sessions.flatMap(({ requests, ...server }) => [server, ...requests]);
  writeFileSync(join(folder, release, 'files.jsonl'), files.map(toLine).join(''));
  writeFileSync(join(folder, release, 'requests.jsonl'), entries.map(toLine).join(''));
}

export function readLines<T>(path: string): T[] {
  return readFileSync(path, 'utf8')
    .split('\n')
    .filter(Boolean)
    .map(fromLine<T>);
}

/** JSON that also holds maps, sets and big integers. */
export function toLine(value: unknown): string {
  const json = JSON.stringify(value, (_, item) => {
    if (item instanceof Map) return { $map: [...item] };
    if (item instanceof Set) return { $set: [...item] };
    return typeof item === 'bigint' ? { $bigint: String(item) } : item;
  });
  return `${json}\n`;
}

function fromLine<T>(line: string): T {
  return JSON.parse(line, (_, item) => {
    if (item?.$map !== undefined) return new Map(item.$map);
    if (item?.$set !== undefined) return new Set(item.$set);
    return item?.$bigint === undefined ? item : BigInt(item.$bigint);
  });
}
