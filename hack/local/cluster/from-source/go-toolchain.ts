import { createHash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../command.ts';
import { ClusterError } from '../errors.ts';
import { emptyFolder, exists, putInPlace } from '../files.ts';
import { layout } from '../layout.ts';
import { goProblems } from '../requirements.ts';
import { downloadFromConda, hasMicromamba } from './conda.ts';

/** The newest Go on conda-forge. It downloads a later patch release for the modules that require one. */
const condaGo = { packages: ['go'], version: '1.26.3', programs: ['go'], from: '.' };
const official = {
  url: 'https://go.dev/dl/go1.26.7',
  sha256: {
    'linux-amd64': 'ffb5f8de10c62550dfddab66b36b57030721e0a44a3218e9e1181d7b59f121ca',
    'linux-arm64': '5a4ec883379d51ee9ce1040d5e87f8d35e20387574dd8c947feb01eabc3c1b37',
    'darwin-amd64': '92e8b34bff3c89ab16404c595669ac8cb004cc2f676dcbd1f5b87a6b8def3b47',
    'darwin-arm64': '020a1e8224811be75163e920bc77e0926a1390a6aeea19bdcf23f74b9d749f6d',
  } as Readonly<Record<string, string>>,
};

/** Downloads Go into the cache, where `goEnvironment` finds it, unless the host has a recent one. */
export async function ensureGo(report: (line: string) => void, release: typeof official = official): Promise<void> {
  const { go, scratch } = layout();
  const [problem] = (await exists(go)) ? [] : await goProblems();
  if (problem === undefined) return;
  report(`downloading Go into ${go}`);
  const folder = await emptyFolder(join(scratch, `go-${process.pid}`));
  try {
    await (hasMicromamba() ? downloadFromConda(condaGo, folder) : downloadRelease(release, folder));
  } catch (cause) {
    throw new ClusterError(problem.code, `cannot download Go (${(cause as Error).message}). ${problem.message}`);
  }
  await putInPlace(join(folder, 'go'), go);
}

async function downloadRelease({ url, sha256 }: typeof official, folder: string): Promise<void> {
  const platform = `${process.platform}-${process.arch.replace('x64', 'amd64')}`;
  const response = await fetch(`${url}.${platform}.tar.gz`);
  const archive = await response.bytes();
  if (createHash('sha256').update(archive).digest('hex') !== sha256[platform])
    throw new Error(`${response.url} returned HTTP ${response.status} without the expected checksum`);
  await writeFile(join(folder, 'go.tar.gz'), archive);
  await run('tar', ['-xzf', 'go.tar.gz'], { cwd: folder });
}
