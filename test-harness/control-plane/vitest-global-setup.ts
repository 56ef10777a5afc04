import { join, resolve } from 'node:path';
import type { TestProject } from 'vitest/node';
import { ensureBinaries } from '../../hack/local/cluster/from-source/binaries.ts';
import { startControlPlane } from './control-plane.ts';

declare module 'vitest' {
  export interface ProvidedContext {
    /** Path of an admin kubeconfig for the control plane of this test run. */
    kubeconfig: string;
    /** Client URL of the control plane's etcd. */
    etcd: string;
  }
}

/** Starts one control plane for the whole run of the `integration` project. Each test creates its own namespace. */
export async function setup(project: TestProject): Promise<() => Promise<void>> {
  // Build the binaries here, because on a fresh machine the build would exceed the timeout of a test hook.
  await ensureBinaries();
  const plane = await startControlPlane({ crds: [join(resolve(import.meta.dirname, '../..'), 'crds')] });
  project.provide('kubeconfig', plane.kubeconfigPath);
  project.provide('etcd', plane.etcd);
  return plane.stop;
}
