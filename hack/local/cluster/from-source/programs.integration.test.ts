import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { goPrograms } from './go-programs.ts';
import { programStep } from './programs.ts';

const GO = 'while [ "$1" != -o ]; do shift; done; echo compiled > "$2"';
const MICROMAMBA = `while [ "$1" != --prefix ]; do shift; done; /bin/mkdir -p "$2/bin"
for name in ${goPrograms.kubernetes.names.join(' ')}; do echo "downloaded $*" > "$2/bin/$name"; done`;

/** Installs Kubernetes with only the given shell scripts on the PATH. */
async function install(scripts: Record<string, string>) {
  const folder = mkdtempSync(join(tmpdir(), 'sluice-programs-'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  const [tools, bin] = [join(folder, 'tools'), join(folder, 'bin')];
  mkdirSync(tools);
  for (const [name, text] of Object.entries(scripts))
    writeFileSync(join(tools, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  vi.stubEnv('PATH', tools);
  const step = programStep(goPrograms.kubernetes, bin);
  const lines: string[] = [];
  await step.run({ log: '/dev/null', signal: new AbortController().signal, report: (line) => lines.push(line) });
  const contents = [...new Set(step.outputs.map((path) => readFileSync(path, 'utf8').trim()))];
  return { inputs: step.inputs, contents, lines, files: readdirSync(bin) };
}

test('with micromamba, the pinned version is downloaded and Go is not needed', async () => {
  const { contents, files } = await install({ micromamba: MICROMAMBA });
  expect(contents).toEqual([expect.stringContaining(`kubernetes-server==${goPrograms.kubernetes.version} `)]);
  expect(files).toEqual(goPrograms.kubernetes.names.toSorted());
});

test('without micromamba, the program is compiled, and either result satisfies the cache', async () => {
  const compiled = await install({ go: GO });
  expect(compiled).toMatchObject({ contents: ['compiled'], lines: [] });
  expect((await install({ micromamba: MICROMAMBA })).inputs).toEqual(compiled.inputs);
});

test('if the download fails, the program is compiled and the cause is reported', async () => {
  const { contents, lines } = await install({ go: GO, micromamba: 'echo no such package >&2; exit 1' });
  expect(contents).toEqual(['compiled']);
  expect(lines).toEqual([expect.stringMatching(/^compiling kubernetes.*no such package/)]);
});
