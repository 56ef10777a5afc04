/**
 * Runs the counter with in-cluster credentials, by removing the `--kubeconfig` flag that the test replica set passes.
 */
process.argv.splice(process.argv.indexOf('--kubeconfig'), 2);
await import('../../workloads/sequence-counter/main.ts');

export {};
