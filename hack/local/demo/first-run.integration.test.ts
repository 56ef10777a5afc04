import { hash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { attempt, run } from '../cluster/command.ts';
import { goEnvironment } from '../cluster/from-source/go-programs.ts';
import { ensureGo } from '../cluster/from-source/go-toolchain.ts';
import { requireHostProgram } from '../cluster/host-programs.ts';

/** Returns a directory that is the cache, and the whole PATH with only `programs` in it. */
function hostWith(...programs: string[]): string {
  const folder = mkdtempSync(join(tmpdir(), 'sluice-first-run-'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  for (const name of programs) symlinkSync(requireHostProgram(name), join(folder, name));
  // bash can read the user's startup files, which may extend the PATH.
  for (const name of ['PATH', 'XDG_CACHE_HOME', 'HOME']) vi.stubEnv(name, folder);
  return folder;
}

test('on a host that cannot run containers, make demo offers npm start before it installs anything', async () => {
  const notInstalled = `READY=${join(hostWith('make', 'sh', 'cat'), 'installed')}`;
  const { code, stderr } = await attempt('make', ['demo', notInstalled, 'NODE=false'], {
    cwd: resolve(import.meta.dirname, '../../..'),
  });
  expect(stderr).toMatch(/^This host cannot run containers\. Docker is not installed\.\n.*\n.*`npm start`/);
  expect(code).toBe(2);
});

test('a missing Go is downloaded into the cache, unless its checksum is wrong', async () => {
  const source = join(hostWith('tar', 'gzip'), 'source');
  mkdirSync(join(source, 'go/bin'), { recursive: true });
  writeFileSync(join(source, 'go/bin/go'), '#!/bin/sh\necho "$GOROOT"\n', { mode: 0o755 });
  await run('tar', ['-czf', 'go.tar.gz', 'go'], { cwd: source });
  const archive = readFileSync(join(source, 'go.tar.gz'));
  const server = createServer((_, response) => response.end(archive)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/go`;
  const download = (sum: string) => ensureGo(() => {}, { url, sha256: { 'linux-amd64': sum, 'linux-arm64': sum } });

  await expect(download('0')).rejects.toThrow(/^cannot download Go .*checksum.*go\.dev\/doc\/install/);
  await download(hash('sha256', archive));
  expect(await run('go', [], { env: goEnvironment() })).toBe(`${process.env.XDG_CACHE_HOME}/sluice/go\n`);
});
