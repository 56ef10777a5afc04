import { existsSync } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../command.ts';
import { layout } from '../layout.ts';
import { goEnvironment } from './go-programs.ts';

/**
 * A program that is built inside its own Go module, whose go.sum pins its dependencies. Unlike a program of hack/go, it
 * can have `replace` directives.
 */
export interface GoRelease {
  readonly name: string;
  readonly module: string;
  readonly version: string;
  readonly main: string;
}

/** The third-party programs that the drills and benchmarks run against. */
export const goReleases = {
  argoRollouts: {
    name: 'rollouts-controller',
    module: 'github.com/argoproj/argo-rollouts',
    version: '1.10.1',
    main: './cmd/rollouts-controller',
  },
  reloader: { name: 'reloader', module: 'github.com/stakater/Reloader', version: '1.4.22', main: '.' },
  tern: { name: 'tern', module: 'github.com/jackc/tern/v2', version: '2.3.4', main: '.' },
} as const satisfies Record<string, GoRelease>;

/** Returns the paths of the binary and of the module's source. The first call builds the binary, which takes minutes. */
export async function buildGoRelease({
  name,
  module,
  version,
  main,
}: GoRelease): Promise<{ program: string; source: string }> {
  const { bin } = layout();
  const env = goEnvironment();
  await mkdir(bin, { recursive: true });
  const download = await run('go', ['mod', 'download', '-json', `${module}@v${version}`], { cwd: bin, env });
  const { Dir: source } = JSON.parse(download) as { readonly Dir: string };
  const program = join(bin, `${name}-${version}`);
  if (!existsSync(program)) {
    console.error(`building ${name} ${version}`);
    await run('go', ['build', '-o', `${program}.tmp`, main], { cwd: source, env });
    await rename(`${program}.tmp`, program);
  }
  return { program, source };
}
