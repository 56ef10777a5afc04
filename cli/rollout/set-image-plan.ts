import { type AppDeployment, type AppDeploymentSpec, isWaiting } from '@sluice/api';
import { DeployError } from '../errors.ts';
import { imageTag } from '../inventory/image-tag.ts';
import { UsageError } from '../plugin/errors.ts';
import { type CommandPlan, rejectionMessage } from './command-plan.ts';
import { APP_CONTAINER, changedFields, conflictWarnings } from './revisions.ts';

/** Images by container name. */
export type Images = ReadonlyMap<string, string>;

/** Parses arguments of the form `IMAGE` or `CONTAINER=IMAGE`. */
export function parseImages(args: readonly string[]): Images {
  const images = new Map<string, string>();
  for (const argument of args) {
    const [, container = APP_CONTAINER, image] =
      /^(?:([a-z0-9-]+)=)?([A-Za-z0-9][\w.:/@-]*(?<![:/@]))$/.exec(argument) ?? [];
    if (image === undefined) throw new UsageError(`"${argument}" is not of the form IMAGE or CONTAINER=IMAGE`);
    if (images.has(container)) throw new UsageError(`more than one image is specified for container ${container}`);
    images.set(container, image);
  }
  return images;
}

/** Plans `set image`. Unless `version` is given, a new application image sets `spec.version` to its tag. */
export function planSetImage(app: AppDeployment, images: Images, version: string | undefined): CommandPlan {
  const { name } = app.metadata;
  const image = images.get(APP_CONTAINER) ?? app.spec.image;
  const newVersion = version ?? (image === app.spec.image ? app.spec.version : versionIn(image));
  const spec = { ...withSidecarImages(app.spec, images), image, version: newVersion ?? app.spec.version };
  const isChanged = changedFields(app.spec, spec).length > 0;
  if (!isChanged && app.status?.lastRollout?.aborted !== undefined) {
    throw new DeployError(
      `the rollout of this image was aborted. To start it again, run "kubectl sluice rollout retry ${name}"`,
    );
  }
  const warnings = conflictWarnings(app, spec, 'change');
  if (isWaiting({ ...app, spec }))
    warnings.push(`spec.upgrade holds version ${spec.version}. To roll it out now, run "kubectl sluice fleet release"`);
  if (newVersion === undefined)
    warnings.push(`${image} has no tag that can serve as a version. Pass --version to change spec.version`);
  if (spec.paused) warnings.push(`${name} is paused. The rollout starts after "kubectl sluice rollout resume ${name}"`);
  return {
    write: { replace: { ...app, spec } },
    message: `image ${isChanged ? 'updated' : 'unchanged'}, version ${spec.version}`,
    warnings,
    failureIn: rejectionMessage,
  };
}

/** A version is also a label value, which is more restricted than a tag. */
function versionIn(image: string): string | undefined {
  return /^[A-Za-z0-9](?:[\w.-]{0,61}[A-Za-z0-9])?$/.exec(imageTag(image) ?? '')?.[0];
}

function withSidecarImages(original: AppDeploymentSpec, images: Images): AppDeploymentSpec {
  const spec = structuredClone(original);
  const { containers = [], initContainers = [] } = spec.template?.spec ?? {};
  const sidecars = [...containers, ...initContainers].filter(({ name }) => name !== APP_CONTAINER);
  for (const [name, image] of images) {
    if (name === APP_CONTAINER) continue;
    const sidecar = sidecars.find((one) => one.name === name);
    const names = [APP_CONTAINER, ...sidecars.map((one) => one.name)];
    if (sidecar === undefined) throw new DeployError(`container ${name} not found. Use one of: ${names.join(', ')}`);
    sidecar.image = image;
  }
  return spec;
}
