import { helmPath } from './helm.ts';

/** Builds Helm before the integration tests start, so that the compiler does not compete with them for the CPUs. */
export async function setup(): Promise<void> {
  await helmPath();
}
