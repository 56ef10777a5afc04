/**
 * `make deploy` and `make undeploy`: installs the operator in the kind cluster, or uninstalls it. Use `--context NAME
 * --skip-load` for any other cluster whose nodes have or can pull the images. `--watch-namespaces a,b` limits the
 * operator's permissions to those namespaces.
 */
import { parseArgs } from 'node:util';
import { systemClock } from '@sluice/runtime';
import { createScreen, during } from '../../../cli/screen/screen.ts';
import { CONTEXT, up } from '../cluster/env.ts';
import { kubectlFor } from './kubectl.ts';
import { installOperator, operatorImages } from './operator.ts';
import { uninstallOperator } from './uninstall.ts';

interface Flags {
  readonly context: string;
  readonly load: boolean;
  readonly undeploy: boolean;
  readonly watched: readonly string[];
}

function readFlags(): Flags {
  const { values } = parseArgs({
    options: {
      context: { type: 'string', default: CONTEXT },
      'skip-load': { type: 'boolean', default: false },
      undeploy: { type: 'boolean', default: false },
      'watch-namespaces': { type: 'string', default: '' },
    },
  });
  const { context, 'skip-load': skipLoad, undeploy, 'watch-namespaces': namespaces } = values;
  if (context !== CONTEXT && !skipLoad && !undeploy) {
    throw new Error(
      `cannot load images into context ${context}, which is not the local kind cluster: make the images available to its nodes and pass --skip-load`,
    );
  }
  const watched = namespaces.split(',').filter((name) => name !== '');
  return { context, load: !skipLoad, undeploy, watched };
}

async function main({ context, load, undeploy, watched }: Flags): Promise<void> {
  const screen = createScreen(systemClock, process.stdout);
  const kubectl = kubectlFor(context);
  if (undeploy) return during(screen, 'undeploy', (step) => uninstallOperator(kubectl, step));
  if (context === CONTEXT) await up(screen, { shapes: ['full', 'single'] });
  const refs = await during(screen, 'images', (step) => operatorImages(step, { load }));
  await during(screen, 'operator', (step) => installOperator(kubectl, refs, step, watched));
}

let flags: Flags;
try {
  flags = readFlags();
} catch (error) {
  console.error((error as Error).message);
  process.exit(2);
}
try {
  await main(flags);
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}
