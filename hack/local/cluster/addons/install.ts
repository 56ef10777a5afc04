import { buildTools } from '../build-tools.ts';
import { clusterEnv, hasRegistry } from '../env.ts';
import { goPrograms } from '../from-source/go-programs.ts';
import { loadProgramImage } from '../from-source/program-image.ts';
import { layout } from '../layout.ts';
import { publishedImages } from '../published-images.ts';
import type { Step } from '../steps.ts';
import { metricsServerStep } from './metrics-server.ts';
import { networkPoliciesStep } from './network-policies.ts';

/** The cluster components that Sluice runs without. `up` leaves them out, and whatever needs one installs it. */
export const addonNames = ['network-policies', 'metrics-server'] as const;
export type AddonName = (typeof addonNames)[number];

export function isAddonName(name: string): name is AddonName {
  return addonNames.some((known) => known === name);
}

/** Installs an add-on in the running cluster, building it first if necessary. Does nothing if it is running. */
export async function installAddon(name: AddonName, report: (line: string) => void): Promise<void> {
  await buildTools(await stepsOf(name, report), { path: layout().lock, doing: `installing ${name}`, report });
}

async function stepsOf(name: AddonName, report: (line: string) => void): Promise<Step[]> {
  const [access, isPublished] = [await clusterEnv(), await hasRegistry()];
  if (name === 'network-policies') {
    return isPublished ? [] : [networkPoliciesStep(access, await loadProgramImage(goPrograms.networkPolicies, report))];
  }
  const image = isPublished ? publishedImages.metricsServer : await loadProgramImage(goPrograms.metricsServer, report);
  return [metricsServerStep(access, image)];
}
