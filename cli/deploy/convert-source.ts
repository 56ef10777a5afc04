/** Converts the Deployment of a directory whose image is about to be built, and which is not running yet. */
import type { Conversion } from '../convert/convert.ts';
import { convertAll } from '../convert/convert-all.ts';
import { inputsOf, typeOf, type Workload } from '../convert/inputs.ts';
import { appContainerOf } from '../convert/pod-template.ts';
import type { Manifest } from '../manifests/manifest-files.ts';

/**
 * The AppDeployment has the Deployment's name, because there is no running Service to adopt. If that name is not valid
 * for an AppDeployment, it has the Service's. Throws a DeployError if the manifests are malformed.
 */
export function convertSource(manifests: readonly Manifest[]): Conversion | undefined {
  const [deployment] = inputsOf(manifests).deployments;
  if (deployment === undefined) return undefined;
  const others = manifests.filter((one) => typeOf(one) !== typeOf({ ...deployment }));
  const inputs = [{ ...withoutImagePlaceholder(deployment) }, ...others];
  const [named] = convertAll(inputs, { name: deployment.metadata.name }).conversions;
  return named?.findings.some(({ code }) => code === 'InvalidName') ? convertAll(inputs).conversions[0] : named;
}

/** Replaces an app image such as `$IMAGE` or `shop:$TAG` with a valid reference, which the built image replaces later. */
function withoutImagePlaceholder(deployment: Workload): Workload {
  const { image: placeholder = '' } = appContainerOf(deployment, undefined);
  if (/^[\w./:@-]+$/.test(placeholder)) return deployment;
  // In `$REGISTRY/shop:1.2.0`, the tag still is the version.
  const tag = /:(\w[\w.-]*)$/.exec(placeholder)?.[1] ?? 'latest';
  const copy = structuredClone(deployment);
  const { containers, initContainers = [] } = copy.spec.template.spec;
  for (const container of [...containers, ...initContainers]) {
    if (container.image === placeholder) container.image = `${deployment.metadata.name}:${tag}`;
  }
  return copy;
}
