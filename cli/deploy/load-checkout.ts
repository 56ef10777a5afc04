import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Samples } from './app-manifests.ts';

/** What a checkout of the Sluice repository adds to deploy-apps. */
export interface Checkout {
  /** The kubeconfig context of the repository's kind cluster. */
  readonly context: string;
  readonly samples: Samples;
  /** Returns the environment for docker and kind. Rejects if there is no cluster. */
  cluster(): Promise<{ readonly env: NodeJS.ProcessEnv }>;
  loadImages(references: readonly string[]): Promise<void>;
  /** Builds a sample app in the cluster's container engine, and returns the image reference. */
  buildSample(name: string, version: string, report: (line: string) => void): Promise<string>;
}

/** Returns undefined in the installed command, which is a bundle. The path is computed so that bundlers skip it. */
export async function loadCheckout(): Promise<Checkout | undefined> {
  const path = join(import.meta.dirname, '../../hack/local/checkout/checkout.ts');
  if (!existsSync(path)) return undefined;
  return ((await import(pathToFileURL(path).href)) as { checkout: Checkout }).checkout;
}
