/** `make control-plane`: runs a local API server for experiments until Ctrl-C. */
import { join, resolve } from 'node:path';
import { startControlPlane } from './control-plane.ts';

const root = resolve(import.meta.dirname, '../..');

if (process.argv[2] !== 'up' || process.argv.length > 3) {
  console.error('usage: node test-harness/control-plane/main.ts up');
  process.exit(2);
}
try {
  const plane = await startControlPlane({ crds: [join(root, 'crds')] });
  console.log(
    `The API server is running at ${plane.server} with the Sluice CRDs installed. It has no nodes, so pods do not run.`,
  );
  console.log(`  export KUBECONFIG=${plane.kubeconfigPath}`);
  console.log('Press Ctrl-C to stop it and delete its data.');
  const stop = () => void plane.stop().then(() => process.exit(0));
  process.once('SIGINT', stop);
  process.once('SIGTERM', stop);
} catch (error) {
  console.error(`cannot start the control plane: ${error instanceof Error ? error.message : String(error)}`);
  process.exit(1);
}
