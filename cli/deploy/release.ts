/** Decides what to apply for an app, from its manifest, the running resource and the flags. */
import type { AppDeployment, Gate } from '@sluice/api';
import type { Manifest } from '../manifests/manifest-files.ts';
import type { AppManifest } from './app-manifests.ts';
import { deployTarget, type Request, requestedVersion, type Target } from './deploy-target.ts';

/** The version of an app whose manifest has none. */
const DEFAULT_VERSION = 'dev';
/** The version of a converted Deployment whose image has no meaningful tag. */
const LATEST = 'latest';

/** Preset rollout strategies that need no parameters from the user. */
export const strategies = {
  rolling: { type: 'Rolling' },
  canary: {
    type: 'Canary',
    canary: { steps: [25, 50].map((weight) => ({ weight, pauseSeconds: 30 })) },
  },
  'blue-green': { type: 'BlueGreen' },
} as const;
type StrategyName = keyof typeof strategies;

export interface ReleaseRequest extends Request {
  /** The rollout strategy. Defaults to the one in each manifest. */
  readonly strategy?: StrategyName;
}

export interface Release {
  readonly app: AppManifest;
  readonly namespace: string;
  readonly running: AppDeployment | undefined;
  readonly target: Target;
  readonly request: ReleaseRequest;
}

/** Throws a DeployError for a downgrade that was not requested. */
export function planRelease(
  app: AppManifest,
  namespace: string,
  running: AppDeployment | undefined,
  request: ReleaseRequest,
): Release {
  const { version: inManifest, replicas = 1, autoscaling } = app.object.spec;
  const version = app.isSample ? request.version : requestedVersion(inManifest, running?.spec.version, request);
  // The image ID that `releaseObject` appends is not known yet, so it is no change of version to announce.
  const before = running && { ...running.spec, version: running.spec.version.replace(/^latest-[0-9a-f]{12}$/, LATEST) };
  const size = {
    version: inManifest ?? DEFAULT_VERSION,
    replicas: autoscaling === undefined ? replicas : (running?.spec.replicas ?? replicas),
  };
  return {
    app,
    namespace,
    running,
    request,
    target: deployTarget(app.name, size, app.convertedFrom === undefined ? running?.spec : before, {
      ...request,
      version,
    }),
  };
}

/**
 * Returns the AppDeployment to apply. `isLoaded` means that the image is only on the nodes, so it cannot be pulled.
 */
export function releaseObject(release: Release, image: string, isLoaded: boolean): AppManifest['object'] {
  const { app, namespace, running, target, request } = release;
  const { replicas: _, template, gates, ...spec } = app.object.spec;
  // The autoscaler may change the count during the build, so writing the earlier count would revert its decision.
  const isAutoscaled = spec.autoscaling !== undefined && running?.spec.autoscaling !== undefined;
  const leavesReplicas = isAutoscaled && request.replicas === undefined && target.replicas > 0;
  // The tag of the built image ends with its ID, which tells one build of "latest" from the next.
  const isUnversioned = app.convertedFrom !== undefined && request.version === undefined && target.version === LATEST;
  return {
    ...app.object,
    metadata: { ...app.object.metadata, namespace },
    spec: {
      ...spec,
      version: isUnversioned ? image.slice(image.lastIndexOf(':') + 1) : target.version,
      image,
      ...(!leavesReplicas && { replicas: target.replicas }),
      ...(template && { template: withImage(template, spec.image, image, isLoaded) }),
      ...(gates && {
        gates: Array.isArray(gates) ? gates.map((gate) => withGateImage(gate, spec.image, image)) : gates,
      }),
      ...(request.strategy && { strategy: strategies[request.strategy] as AppDeployment['spec']['strategy'] }),
    },
  };
}

export function inNamespace(manifests: readonly Manifest[], namespace: string): Manifest[] {
  return manifests.map((one) => ({ ...one, metadata: { ...Object(one.metadata), namespace } }));
}

function withGateImage(gate: Gate, before: string | undefined, image: string): Gate {
  return before !== undefined && gate.job?.image === before ? { ...gate, job: { ...gate.job, image } } : gate;
}

type Template = NonNullable<AppDeployment['spec']['template']>;

/** Sets the built image on the containers that use the manifest's image, such as an init container for migrations. */
function withImage(template: Template, before: string | undefined, image: string, isLoaded: boolean): Template {
  if (template.spec === undefined) return template;
  const spec = { ...template.spec };
  for (const list of ['initContainers', 'containers'] as const) {
    const containers = spec[list];
    if (!Array.isArray(containers)) continue;
    spec[list] = containers.map((container) => {
      const sharesImage = container.image !== undefined && container.image === before;
      if (!sharesImage && !(list === 'containers' && container.name === 'app')) return container;
      return {
        ...container,
        ...(sharesImage && { image }),
        ...(isLoaded && container.imagePullPolicy === 'Always' && { imagePullPolicy: 'IfNotPresent' }),
      };
    });
  }
  return { ...template, spec };
}
