import { cp, rm, writeFile } from 'node:fs/promises';
import { basename, join, relative, resolve } from 'node:path';
import repository from '../../../package.json' with { type: 'json' };
import { optionalAddons, runBundler } from '../images/bundle.ts';
import { textFile, writeContents } from '../images/contents.ts';
import { imageSources } from '../images/sources.ts';
import { stampCommit } from '../images/stamp.ts';
import { writeThirdParty } from '../images/third-party.ts';
import { npmPack } from './npm-pack.ts';

const root = resolve(import.meta.dirname, '../../..');

export type CommandName = keyof typeof repository.bin;
export const commandNames = Object.keys(repository.bin) as CommandName[];

/** The entry modules of each command, by the name of the bundle that its launcher in bin/ loads. */
const entries: Readonly<Record<CommandName, Readonly<Record<string, string>>>> = {
  'deploy-apps': { 'deploy-apps': 'cli/main.ts' },
  'kubectl-sluice': { 'kubectl-sluice': 'cli/kubectl-sluice.ts' },
  'kubectl_complete-sluice': { 'kubectl-sluice': 'cli/kubectl-sluice.ts' },
  'sluice-counter': { 'sluice-counter': imageSources['sequence-counter'].entry },
  'sluice-history': { 'sluice-history': imageSources['trade-history'].entry },
  'sluice-operator': { 'sluice-operator': imageSources.operator.entry },
  'sluice-orderbook': {
    'sluice-orderbook': imageSources['order-book'].entry,
    'sluice-orderbook-watch': 'workloads/order-book/watch/main.ts',
    'sluice-orderbook-backups': 'workloads/order-book/backup/cli/main.ts',
    ...Object.fromEntries((imageSources['order-book'].threads ?? []).map((path) => [basename(path, '.ts'), path])),
  },
};

/**
 * Bundles commands and their dependencies into `dist/commands` under `packageFolder`. All modules are in one folder,
 * because a module finds its worker threads next to itself.
 */
export async function bundleCommands(
  packageFolder: string,
  commands: readonly CommandName[] = commandNames,
): Promise<void> {
  const folder = join(packageFolder, 'dist/commands');
  const input = Object.fromEntries(commands.flatMap((command) => Object.entries(entries[command])));
  const output = await runBundler({ cwd: root, input, external: [...optionalAddons] }, {});
  const chunks = output.filter((file) => file.type === 'chunk');
  await rm(folder, { recursive: true, force: true });
  const files = chunks.map(({ fileName, code }) => textFile(fileName, code));
  await writeContents(folder, await stampCommit(root, files));
  const modules = chunks.flatMap(({ moduleIds }) => moduleIds.map((path) => relative(root, path)));
  await writeThirdParty(root, modules, join(folder, 'third-party'));
}

/**
 * Builds the npm package `name`, which provides `commands` and has no dependencies or install scripts, in a subfolder
 * of `folder`. Returns the path of its tarball.
 */
export async function packCommands(
  folder: string,
  name = repository.name,
  commands: readonly CommandName[] = commandNames,
): Promise<string> {
  const built = join(folder, name);
  await rm(built, { recursive: true, force: true });
  await bundleCommands(built, commands);
  const bin = Object.fromEntries(commands.map((command) => [command, repository.bin[command]]));
  for (const file of ['LICENSE', 'bin/launch.js', ...Object.values(bin)]) await cp(join(root, file), join(built, file));
  const { version, description, license, type, engines, files } = repository;
  const manifest = { name, version, description, license, type, engines, files, bin };
  await writeFile(join(built, 'package.json'), JSON.stringify(manifest, null, 2));
  return npmPack(built, folder);
}
