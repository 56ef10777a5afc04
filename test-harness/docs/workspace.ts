import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { controlPlaneBinaries } from '../control-plane/binaries.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { root } from './blocks.ts';
import type { TerminalOptions } from './terminal.ts';

/** The ports that pages may use for standalone servers. */
const DOCUMENTED_PORTS = ['8080', '8081'];

/**
 * Installs `kubectl`, its plugin and `npx` in `parent/bin`, and links the repository as `parent/sluice`. `npx` starts a server from
 * its entry in `bundles`, which is faster, and everything else from `node_modules/.bin`.
 */
export async function installTools(parent: string, bundles: Readonly<Record<string, string>>): Promise<void> {
  const { kubectl } = await controlPlaneBinaries();
  const node = `exec '${process.execPath}'`;
  const servers = Object.entries(bundles).map(([name, path]) => `"${name} --"*) ${node} '${path}' "$@";;`);
  const scripts = {
    kubectl: `if [ "$1" = sluice ]; then shift; exec '${root}/kubectl-sluice' "$@"; fi\nexec '${kubectl}' "$@"`,
    npx: `name=$1; shift\ncase "$name $1" in ${servers.join(' ')} esac\n${node} '${root}/node_modules/.bin/'"$name" "$@"`,
  };
  await mkdir(join(parent, 'bin'));
  for (const [name, script] of Object.entries(scripts)) {
    await writeFile(join(parent, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  await symlink(root, join(parent, 'sluice'));
}

/** Creates the working and home directory for one page. It resembles a clone, and its kubeconfig selects `namespace`. */
export async function createWorkspace(parent: string, kubeconfig: string, namespace: string): Promise<TerminalOptions> {
  const directory = join(parent, namespace);
  await mkdir(directory);
  for (const name of ['config', 'kubectl-sluice']) await symlink(join(root, name), join(directory, name));
  const config = JSON.parse(await readFile(kubeconfig, 'utf8'));
  config.contexts[0].context.namespace = namespace;
  await writeFile(join(directory, 'kubeconfig'), JSON.stringify(config), { mode: 0o600 });
  // Make curl fail on an HTTP error response. By default it exits with 0.
  await writeFile(join(directory, '.curlrc'), 'fail-with-body\nshow-error\n');
  const ports = await freePorts(DOCUMENTED_PORTS.length);
  return {
    directory,
    env: {
      PATH: `${join(parent, 'bin')}:${process.env.PATH}`,
      HOME: directory,
      KUBECONFIG: join(directory, 'kubeconfig'),
      // The next three variables speed up the startup of kubectl and Node.js, which takes most of the test's time.
      KUBECACHEDIR: join(parent, 'kubectl-cache'),
      NODE_COMPILE_CACHE: join(parent, 'node-cache'),
      GOGC: 'off',
    },
    ports: new Map(ports.map((port, index) => [DOCUMENTED_PORTS[index] ?? '', port])),
  };
}
