import { dirname, join } from 'node:path';
import type { Step } from '../../../cli/screen/screen.ts';
import { hasRegistry, loadImages } from '../cluster/env.ts';
import { downloadFromConda } from '../cluster/from-source/conda.ts';
import { moduleSources } from '../cluster/from-source/go-programs.ts';
import { buildProgramImage } from '../cluster/from-source/program-image.ts';
import { type Kubectl, untilEstablished } from '../deploy/kubectl.ts';
import { writeOverlay } from '../deploy/overlay.ts';
import { rolledOut } from '../deploy/rollout.ts';

const VERSION = '3.7.1';

/** The Gateway's name and namespace for `spec.expose`, its classes, and the port that it listens on at the host. */
export const gateway = {
  name: 'public',
  namespace: 'sluice-gateway',
  class: 'traefik',
  ingressClass: 'traefik',
  port: 30089,
} as const;

/** Returns the `spec.expose` that serves an app at `host` through the Gateway. */
export function throughGateway(host: string) {
  return { host, gatewayName: gateway.name, gatewayNamespace: gateway.namespace };
}

/** Installs the Gateway API CRDs and Traefik in the kind cluster. Existing components are reused. */
export async function installGateway(kubectl: Kubectl, step: Step): Promise<void> {
  step.update('image');
  const image = (await hasRegistry()) ? `traefik:v${VERSION}` : await ownImage();
  step.update('Gateway API');
  const crds = join(await moduleSources('gateway-api', 'sigs.k8s.io/gateway-api'), 'config/crd/standard');
  await kubectl('apply', '--server-side', '--force-conflicts', '-f', crds);
  await untilEstablished(kubectl, 'crd/httproutes.gateway.networking.k8s.io');
  const folder = await writeOverlay({ name: 'gateway', base: 'config/gateway', images: { traefik: image } });
  await kubectl('apply', '--server-side', '--force-conflicts', '-k', folder);
  await rolledOut(kubectl, gateway.namespace, 'deployment/traefik', step);
}

/** Builds an image from conda-forge's Traefik binary and loads it into the nodes, for when no registry is reachable. */
async function ownImage(): Promise<string> {
  const ref = `sluice/traefik:${VERSION}`;
  const traefik = { packages: ['traefik'], version: VERSION, programs: ['traefik'] };
  await buildProgramImage(ref, (program) => downloadFromConda(traefik, dirname(program)));
  await loadImages([ref]);
  return ref;
}
