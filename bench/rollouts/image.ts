import { copyFile, cp, mkdir, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { Step } from '../../cli/screen/screen.ts';
import { run } from '../../hack/local/cluster/command.ts';
import { baseImage } from '../../hack/local/cluster/env.ts';
import { loadOwnImage } from '../../hack/local/deploy/own-image.ts';

const scratch = join(resolve(import.meta.dirname, '../..'), '.cache/bench/rollouts');
const programs = join(import.meta.dirname, 'programs');
const packages = ['python=3.13', 'openjdk=21', 'nginx=1'];
const REF = 'sluice/bench-servers:2';

/** The container command that starts each language's server. */
export const servers = {
  Go: ['/programs/server'],
  'Node.js': ['node', '/programs/server.cjs'],
  Python: ['/opt/servers/bin/python', '/programs/server.py'],
  Java: ['/opt/servers/lib/jvm/bin/java', '-Xmx48m', '/programs/Server.java'],
  nginx: ['/opt/servers/sbin/nginx', '-p', '/tmp', '-e', '/dev/stderr', '-c', '/programs/nginx.conf'],
} as const;

/**
 * Builds one image that contains all the servers and loads it into the nodes. Requires micromamba, Go and conda-forge
 * packages.
 */
export async function serversImage(step: Step): Promise<string> {
  const lines = [`FROM ${await baseImage()}`, 'COPY servers /opt/servers', 'COPY programs /programs', 'USER 65532', ''];
  await loadOwnImage(step, REF, lines.join('\n'), prepareContext);
  await rm(scratch, { recursive: true, force: true });
  return REF;
}

async function prepareContext(): Promise<string> {
  const context = join(scratch, 'image');
  await rm(scratch, { recursive: true, force: true });
  await mkdir(context, { recursive: true });
  const where = ['--prefix', join(context, 'servers'), '--relocate-prefix', '/opt/servers', '--channel', 'conda-forge'];
  await run('micromamba', ['create', '--yes', '--quiet', ...where, ...packages]);
  await cp(programs, join(context, 'programs'), { recursive: true });
  // Enough data to stream for ten minutes at 100 bytes per second.
  await writeFile(join(context, 'programs/ticks'), 'data: tick\n\n'.repeat(5_000));
  await copyFile(join(programs, 'server.go'), join(scratch, 'main.go'));
  const go = { cwd: scratch, env: { ...process.env, CGO_ENABLED: '0', GOFLAGS: '' } };
  await run('go', ['build', '-o', join(context, 'programs/server'), 'main.go'], go);
  return context;
}
