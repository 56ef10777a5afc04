/** `node hack/local/cluster/main.ts COMMAND`: manages this repository's kind cluster. See docs/development/local-cluster.md. */

import { createScreen } from '../../../cli/screen/screen.ts';
import { systemClock } from '../../../operator/runtime/clock.ts';
import { addonNames, installAddon, isAddonName } from './addons/install.ts';
import { down } from './down.ts';
import { CONTEXT, clusterEnv, loadImages } from './env.ts';
import { ClusterError } from './errors.ts';
import { binaryNames, ensureBinaries, isBinaryName } from './from-source/binaries.ts';
import { statusLines } from './status.ts';
import { up } from './up.ts';

const usage = `usage: node hack/local/cluster/main.ts COMMAND
  up [ADDON…]        create or repair the kind cluster, and install add-ons: ${addonNames.join(', ')}
  down [--engine]    delete the cluster; --engine also stops the private container engine
  load IMAGE…        load images into the nodes
  env                print the shell commands that point docker, kind and kubectl at the cluster
  status             show the state of the cluster and the location of its files
  binaries [NAME…]   build the binaries for integration tests: ${binaryNames.join(', ')}`;

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;
const stop = new AbortController();
for (const signal of SIGNALS) process.once(signal, () => stop.abort());

function reject(message: string): never {
  console.error(message);
  process.exit(2);
}

async function main([verb, ...rest]: readonly string[]): Promise<void> {
  switch (verb) {
    case 'up': {
      const unknown = rest.find((name) => !isAddonName(name));
      if (unknown !== undefined) reject(`unknown add-on ${unknown}; valid names are ${addonNames.join(', ')}`);
      await up(createScreen(systemClock, process.stderr), { signal: stop.signal });
      // The installation of an add-on needs no cleanup, so an interrupt may end the process at once.
      for (const signal of SIGNALS) process.removeAllListeners(signal);
      for (const name of rest.filter(isAddonName)) await installAddon(name, console.error);
      return;
    }
    case 'down':
      if (rest.some((word) => word !== '--engine')) reject('the down command accepts only the --engine flag');
      return down({ engine: rest.includes('--engine') });
    case 'load':
      if (rest.length === 0) reject('specify the images to load, for example: make kind-load IMAGES="a:1 b:2"');
      return loadImages(rest);
    case 'env':
      for (const [name, value] of Object.entries((await clusterEnv()).exports)) {
        console.log(`export ${name}='${value.replaceAll("'", `'\\''`)}'`);
      }
      // Otherwise, the commands that follow would reach whichever cluster is current.
      console.log(`kubectl config use-context ${CONTEXT} >&2`);
      return;
    case 'status':
      for (const line of await statusLines()) console.log(line);
      return;
    case 'binaries': {
      const unknown = rest.find((name) => !isBinaryName(name));
      if (unknown !== undefined) reject(`unknown binary ${unknown}; valid names are ${binaryNames.join(', ')}`);
      console.log(await ensureBinaries(rest.length === 0 ? binaryNames : rest.filter(isBinaryName)));
      return;
    }
    default:
      reject(verb === undefined || verb === '--help' ? usage : `unknown command: ${verb}\n${usage}`);
  }
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  if (stop.signal.aborted) {
    console.error('interrupted; run the command again to resume from the last completed step');
    process.exit(130);
  }
  // A ClusterError has a message for the user. Any other error is a bug, so print its stack trace.
  console.error(error instanceof ClusterError ? error.message : error);
  process.exitCode = 1;
}
