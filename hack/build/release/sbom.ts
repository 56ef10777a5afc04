import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../local/cluster/command.ts';
import { exists } from '../../local/cluster/files.ts';
import { downloadFromConda } from '../../local/cluster/from-source/conda.ts';
import { goEnvironment } from '../../local/cluster/from-source/go-programs.ts';
import { layout } from '../../local/cluster/layout.ts';
import type { Registry } from '../images/registry.ts';

const SYFT_VERSION = '1.44.0';

/** Returns the path of the pinned Syft. It comes from conda-forge if possible, because building it takes minutes. */
export async function syftPath(): Promise<string> {
  const { bin } = layout();
  const path = join(bin, `syft-${SYFT_VERSION}`);
  if (await exists(path)) return path;
  await mkdir(bin, { recursive: true });
  const scratch = await mkdtemp(`${path}-`);
  try {
    const syft = { packages: ['syft'], version: SYFT_VERSION, programs: ['syft'] };
    await downloadFromConda(syft, scratch).catch(() => {
      const env = { ...goEnvironment(), GOBIN: scratch };
      const version = `-ldflags=-X main.version=${SYFT_VERSION}`;
      return run('go', ['install', version, `github.com/anchore/syft/cmd/syft@v${SYFT_VERSION}`], {
        cwd: scratch,
        env,
      });
    });
    await rename(join(scratch, 'syft'), path);
  } finally {
    await rm(scratch, { recursive: true });
  }
  return path;
}

/** Writes the SPDX document of one platform of a pushed image. */
export function scanImage(
  syft: string,
  image: { readonly reference: string; readonly architecture: string; readonly registry: Registry },
  file: string,
): Promise<void> {
  const source = [`registry:${image.reference}`, '--platform', `linux/${image.architecture}`];
  return scan(syft, source, file, { SYFT_REGISTRY_INSECURE_USE_HTTP: `${image.registry.plainHttp}` });
}

/** Writes the SPDX document of an unpacked npm package, including the packages that are bundled into it. */
export function scanPackage(syft: string, folder: string, name: string, version: string, file: string): Promise<void> {
  const cataloger = ['--override-default-catalogers', 'javascript-package-cataloger'];
  return scan(syft, [`dir:${folder}`, ...cataloger, '--source-name', name, '--source-version', version], file);
}

async function scan(syft: string, source: readonly string[], file: string, settings = {}): Promise<void> {
  const env = { ...process.env, SYFT_CHECK_FOR_APP_UPDATE: 'false', ...settings };
  await run(syft, ['scan', ...source, '--output', `spdx-json=${file}`], { env });
}
