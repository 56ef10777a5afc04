/**
 * The parts of deploy-apps that need a checkout of the Sluice repository: the sample apps and the local kind cluster.
 * Load this module only through `loadCheckout`, so that the installed command does not contain it.
 */
import { existsSync, realpathSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Checkout } from '../../../cli/deploy/load-checkout.ts';
import { buildImages } from '../../build/images/build.ts';
import { imageNames, isImageName } from '../../build/images/sources.ts';
import { CONTEXT, clusterEnv, loadImages } from '../cluster/env.ts';

const workloads = realpathSync(resolve(import.meta.dirname, '../../../workloads'));
const sampleNames = imageNames.filter((name) => existsSync(join(workloads, name, 'app.yaml'))).sort();

export const checkout: Checkout = {
  context: CONTEXT,
  samples: new Map(sampleNames.map((name) => [name, join(workloads, name)])),
  cluster: clusterEnv,
  loadImages,
  async buildSample(name, version, report) {
    if (!isImageName(name)) throw new Error(`${name} is not a sample app`);
    return (await buildImages([name], { version, report }))[name];
  },
};
