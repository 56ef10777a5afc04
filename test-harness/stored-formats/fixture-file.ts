import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';

/** File contents by relative path. */
export type Files = ReadonlyMap<string, Buffer>;

export interface Provenance {
  /** Full hash of the commit whose code wrote the files. */
  readonly commit: string;
  /** Path of the script that supplied the inputs. */
  readonly writer: string;
}

/** Text is stored as lines so that it can be reviewed. Binary files are mostly zeros, so they are compressed. */
type EncodedFile = { readonly lines: readonly string[] } | { readonly gzipBase64: string };

interface FixtureDocument extends Provenance {
  readonly files: Readonly<Record<string, EncodedFile>>;
}

export const FIXTURE_DIRECTORY = join(import.meta.dirname, 'fixtures');

export function readFixture(name: string): Provenance & { readonly files: Files } {
  const text = readFileSync(join(FIXTURE_DIRECTORY, `${name}.json`), 'utf8');
  const { files, ...provenance } = JSON.parse(text) as FixtureDocument;
  return { ...provenance, files: new Map(Object.entries(files).map(([path, file]) => [path, decode(file)])) };
}

/** Resolves to the path of the fixture. Rejects if it exists, because a committed fixture never changes. */
export async function writeFixture(name: string, provenance: Provenance, files: Files): Promise<string> {
  const encoded = Object.fromEntries([...files].map(([path, bytes]) => [path, encode(bytes)]));
  const document: FixtureDocument = { ...provenance, files: encoded };
  const path = join(FIXTURE_DIRECTORY, `${name}.json`);
  await writeFile(path, `${JSON.stringify(document, undefined, 2)}\n`, { flag: 'wx' });
  return path;
}

/** Returns the first file whose path matches, and throws if there is none. */
export function fileMatching(files: Files, pattern: RegExp): Buffer {
  const found = [...files].find(([path]) => pattern.test(path));
  if (found === undefined) throw new Error(`No file matches ${pattern} among: ${[...files.keys()].join(', ')}`);
  return found[1];
}

export function jsonFile(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value, undefined, 2));
}

export async function readDirectory(directory: string): Promise<Files> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const paths = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
  const files = new Map<string, Buffer>();
  for (const path of paths.sort()) files.set(relative(directory, path), await readFile(path));
  return files;
}

export async function writeDirectory(directory: string, files: Files): Promise<void> {
  for (const [path, bytes] of files) {
    await mkdir(dirname(join(directory, path)), { recursive: true });
    await writeFile(join(directory, path), bytes);
  }
}

function encode(bytes: Buffer): EncodedFile {
  if (isUtf8(bytes) && !bytes.includes(0)) return { lines: bytes.toString().split('\n') };
  return { gzipBase64: gzipSync(bytes, { level: 9 }).toString('base64') };
}

function decode(file: EncodedFile): Buffer {
  return 'lines' in file ? Buffer.from(file.lines.join('\n')) : gunzipSync(Buffer.from(file.gzipBase64, 'base64'));
}
