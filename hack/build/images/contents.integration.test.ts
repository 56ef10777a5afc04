import { execFile } from 'node:child_process';
import { mkdtempDisposableSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { build } from '@sluice/contract';
import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { run } from '../../local/cluster/command.ts';
import { type ContextFile, imageContents, inputsDigest, writeContents } from './contents.ts';
import { imageSources } from './sources.ts';
import { stampCommit } from './stamp.ts';

const execute = promisify(execFile);
let folder = '';

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'images-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const file = (name: string, content: string, mode: ContextFile['mode'] = 0o644): ContextFile => {
  return { name, mode, bytes: new TextEncoder().encode(content) };
};

test('the digest depends only on the platform, Dockerfile, build arguments, and file names, modes and contents', () => {
  const digest = inputsDigest('amd64', 'FROM scratch', { VERSION: '1' }, [file('a', 'x')]);
  expect(digest).toMatch(/^[0-9a-f]{12}$/);
  expect(inputsDigest('amd64', 'FROM scratch', { VERSION: '1' }, [file('a', 'x')])).toBe(digest);
  const others = [
    inputsDigest('arm64', 'FROM scratch', { VERSION: '1' }, [file('a', 'x')]),
    inputsDigest('amd64', 'FROM other', { VERSION: '1' }, [file('a', 'x')]),
    inputsDigest('amd64', 'FROM scratch', { VERSION: '2' }, [file('a', 'x')]),
    inputsDigest('amd64', 'FROM scratch', { VERSION: '1' }, [file('b', 'x')]),
    inputsDigest('amd64', 'FROM scratch', { VERSION: '1' }, [file('a', 'x', 0o755)]),
    inputsDigest('amd64', 'FROM scratch', { VERSION: '1' }, [file('a', 'y')]),
    inputsDigest('amd64', 'FROM scratch', { VERSION: '1' }, [file('a', 'x'), file('b', '')]),
  ];
  expect(new Set([digest, ...others]).size).toBe(8);
});

test('a bundle is self-contained, including TypeScript, a worker thread and a CommonJS dependency', async () => {
  writeFileSync(
    join(folder, 'main.ts'),
    `import { isMainThread, parentPort, Worker } from 'node:worker_threads';
     import old from './old.cjs';
     if (isMainThread) new Worker(new URL(import.meta.url)).on('message', (from: string) => console.log(from, old.separator));
     else parentPort?.postMessage('worker');`,
  );
  writeFileSync(join(folder, 'old.cjs'), "exports.separator = require('path').posix.sep;");
  const source = { kind: 'node', entry: 'main.ts', dockerfile: 'Dockerfile' } as const;
  const files = await imageContents(folder, 'small', source, folder);
  expect(files.map(({ name }) => name)).toEqual(['main.js', 'main.js.map', 'package.json']);
  const out = mkdtempSync(join(tmpdir(), 'images-out-'));
  await writeContents(out, files);
  const { stdout } = await execute(process.execPath, [join(out, 'main.js')]);
  rmSync(out, { recursive: true });
  expect(stdout).toBe('worker /\n');
});

test('a Go compilation error names the image and includes the compiler output', async () => {
  writeFileSync(join(folder, 'go.mod'), 'module example\n\ngo 1.26\n');
  writeFileSync(join(folder, 'main.go'), 'package main\n\nfunc main() { undefinedThing() }\n');
  const source = { kind: 'go', module: '.', program: '.', dockerfile: 'Dockerfile' } as const;
  await expect(imageContents(folder, 'broken', source, folder)).rejects.toThrow(
    /cannot build image broken:[\s\S]*undefined: undefinedThing/,
  );
});

describe('the bundles of the order book', () => {
  let packages: Map<string, string[]>;
  let files: ContextFile[];

  beforeAll(async () => {
    const root = resolve(import.meta.dirname, '../../..');
    files = await imageContents(root, 'order-book', imageSources['order-book'], tmpdir());
    packages = new Map(files.filter(({ name }) => name.endsWith('.js.map')).map((map) => [map.name, packagesOf(map)]));
    // The timeout allows for building the Raft sidecar with an empty Go build cache.
  }, 300_000);

  /** Returns the npm packages in a bundle, according to its source map. */
  function packagesOf({ bytes }: ContextFile): string[] {
    const { sources } = JSON.parse(new TextDecoder().decode(bytes)) as { sources: string[] };
    const names = sources.map((source) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(source)?.[1]);
    return [...new Set(names)].filter((name) => name !== undefined).sort();
  }

  test.each(['journal-thread', 'reader-thread'])('%s contains no third-party code', (thread) => {
    expect(packages.get(`${thread}.js.map`)).toEqual([]);
  });

  test('each cloud SDK and the Kafka client is only in its own bundle', () => {
    const bundlesWith = (sdk: RegExp) =>
      [...packages].filter(([, names]) => names.some((name) => sdk.test(name))).map(([file]) => file);
    expect(bundlesWith(/azure/)).toEqual(['azure-store.js.map']);
    expect(bundlesWith(/google/)).toEqual(['gcs-store.js.map']);
    expect(bundlesWith(/platformatic/)).toEqual(['kafka-library.js.map']);
  });

  test('the Kafka client loads without node_modules', async () => {
    await writeContents(folder, files);
    await execute(process.execPath, [join(folder, 'kafka-library.js')]);
  });

  test('the publisher thread contains the broker clients and no service code', () => {
    const clients = ['@nats-io/jetstream', '@redis/client'];
    expect(packages.get('publisher-thread.js.map')).toEqual(expect.arrayContaining(clients));
    expect(packages.get('publisher-thread.js.map')).not.toContain('fastify');
    expect(packages.get('main.js.map')).toContain('fastify');
    for (const client of clients) expect(packages.get('main.js.map')).not.toContain(client);
  });
});

test('a built program reports the commit of its checkout', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'sluice-stamp-'));
  const git = (...args: string[]) =>
    run('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.org', ...args], { cwd: folder.path });
  await git('init');
  await git('commit', '--allow-empty', '--no-gpg-sign', '--message=first');
  const files = await imageContents(
    join(import.meta.dirname, '../../..'),
    'counter',
    imageSources['sequence-counter'],
    folder.path,
  );
  await writeContents(folder.path, await stampCommit(folder.path, files));
  const commit = (await git('rev-parse', 'HEAD')).slice(0, 12);
  const output = await run(process.execPath, [join(folder.path, 'main.js'), '--version']);
  expect(output.trim()).toBe(`${build.release} (release ${build.release}, commit ${commit})`);
});
