import type { AppDeployment } from '@sluice/api';
import { ASKED_ANNOTATION, askedFields, REVISION_LABEL } from '@sluice/contract';
import {
  canonicalJson,
  controllerReference,
  HorizontalPodAutoscaler,
  type KubeObject,
  type PlannedApply,
  PodDisruptionBudget,
  ReplicaSet,
  Service,
} from '@sluice/runtime';
import { childMetadata } from '../children/labels.ts';
import { appLabels, MEANING_ANNOTATION, revisionLabels, revisionName } from './names.ts';
import { meaningText, type SpecDigests } from './revision-of.ts';
import { resolveCount } from './rollout.ts';
import { type AppPort, type ServicePort, settledPorts } from './service-ports.ts';
import { SHARED_ANNOTATION, type Shared, sharedText } from './shared.ts';
import type { PodTemplate } from './template.ts';

/** Annotations of a ReplicaSet: what a person wants to know of a revision. */
export const VERSION_ANNOTATION = 'sluice.dev/version';

/** Of a child, with these labels beside those of all children. */
export function metadata(app: AppDeployment, name: string, labels: Readonly<Record<string, string>>) {
  const common = childMetadata(app, 'app-deployment', name);
  return { ...common, labels: { ...common.labels, ...labels } };
}

/** The ReplicaSet of the revision that spec describes. `observed`: as it is, if it is there. */
export function currentReplicaSet(
  app: AppDeployment,
  { revision, digests }: { readonly revision: string; readonly digests: SpecDigests },
  template: PodTemplate,
  replicas: number,
  observed: ReplicaSet | undefined,
): PlannedApply {
  const { name } = app.metadata;
  const { minReadySeconds } = app.spec;
  const object: KubeObject & Pick<ReplicaSet, 'spec'> = {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      ...metadata(app, revisionName(name, revision), { [REVISION_LABEL]: revision }),
      annotations: {
        [VERSION_ANNOTATION]: app.spec.version,
        [MEANING_ANNOTATION]: meaningText(digests),
        [SHARED_ANNOTATION]: sharedText(app.spec),
        ...askedAnnotation(app),
      },
    },
    spec: {
      replicas,
      ...(minReadySeconds === 0 ? {} : { minReadySeconds }),
      selector: { matchLabels: revisionLabels(name, revision) },
      template,
    },
  };
  return { resource: ReplicaSet, object, observed };
}

/** Annotations of an object have 256 KiB together. */
const LONGEST_ASKED = 64 * 1024;

function askedAnnotation({ spec }: AppDeployment): Record<string, string> {
  const text = canonicalJson(Object.fromEntries(askedFields.map((field) => [field, spec[field]])));
  return text.length > LONGEST_ASKED ? {} : { [ASKED_ANNOTATION]: text };
}

/** A ReplicaSet of another revision with a new size: all that we own of it, as it is, since nobody renders it again. */
export function resizedReplicaSet(app: AppDeployment, replicaSet: ReplicaSet, replicas: number): PlannedApply {
  const { name, namespace = '', labels, annotations } = replicaSet.metadata;
  const kept = [VERSION_ANNOTATION, MEANING_ANNOTATION, SHARED_ANNOTATION, ASKED_ANNOTATION].flatMap((key) => {
    const value = annotations?.[key];
    return value === undefined ? [] : [[key, value]];
  });
  const { selector, template, minReadySeconds } = replicaSet.spec ?? { selector: {} };
  const object: KubeObject & Pick<ReplicaSet, 'spec'> = {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      name,
      namespace,
      labels: labels ?? {},
      annotations: Object.fromEntries(kept),
      ownerReferences: [controllerReference(app)],
    },
    spec: {
      replicas,
      ...(minReadySeconds === undefined || minReadySeconds === 0 ? {} : { minReadySeconds }),
      selector,
      ...(template === undefined ? {} : { template }),
    },
  };
  return { resource: ReplicaSet, object, observed: replicaSet };
}

function service(
  app: AppDeployment,
  name: string,
  labels: Record<string, string>,
  selector: Record<string, string>,
  ports: readonly ServicePort[],
): PlannedApply {
  const object: KubeObject & Pick<Service, 'spec'> = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metadata(app, name, labels),
    // Its type is left to the default, and of a Service that was handed over to whoever made it.
    spec: { selector, ports: [...ports] },
  };
  return { resource: Service, object };
}

/** The app's Service: pods of every revision, those that drain included, until they are gone. */
export function stableService(app: AppDeployment, ports: readonly ServicePort[]): PlannedApply {
  const { name } = app.metadata;
  return service(app, name, {}, appLabels(name), ports);
}

/** The Service of one revision. Its selector never changes: a moved selector cuts connections on some data planes. */
export function revisionService(app: AppDeployment, revision: string, ports: readonly AppPort[]): PlannedApply {
  const { name } = app.metadata;
  const labels = { [REVISION_LABEL]: revision };
  return service(app, revisionName(name, revision), labels, revisionLabels(name, revision), settledPorts(ports));
}

/**
 * The budget as a number of healthy pods. As `maxUnavailable` Kubernetes would count from the sum of all ReplicaSets, so that new
 * pods that do not start would forbid to evict old ones. Pods that are not ready may always be evicted: they serve nobody, and
 * a node could never be emptied of them.
 */
export function disruptionBudget(
  app: AppDeployment,
  { maxUnavailable }: Shared['disruption'],
  desired: number,
): PlannedApply {
  const { name } = app.metadata;
  const minAvailable = Math.max(0, desired - resolveCount(maxUnavailable, desired, Math.ceil));
  const object: KubeObject & Pick<PodDisruptionBudget, 'spec'> = {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: metadata(app, name, {}),
    spec: { minAvailable, unhealthyPodEvictionPolicy: 'AlwaysAllow', selector: { matchLabels: appLabels(name) } },
  };
  return { resource: PodDisruptionBudget, object };
}

/** The autoscaler. It writes spec.replicas through the scale subresource. */
export function autoscaler(app: AppDeployment, autoscaling: NonNullable<Shared['autoscaling']>): PlannedApply {
  const { name } = app.metadata;
  const object: KubeObject & Pick<HorizontalPodAutoscaler, 'spec'> = {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: metadata(app, name, {}),
    spec: {
      scaleTargetRef: { apiVersion: app.apiVersion, kind: app.kind, name },
      minReplicas: autoscaling.minReplicas,
      maxReplicas: autoscaling.maxReplicas,
      metrics: [
        {
          type: 'Resource',
          resource: {
            name: 'cpu',
            target: { type: 'Utilization', averageUtilization: autoscaling.targetCPUUtilizationPercentage },
          },
        },
      ],
    },
  };
  return { resource: HorizontalPodAutoscaler, object };
}
