/** Removes what the API server and deployment tools add to a Deployment, so that a live object converts like its manifest. */

import { isDeepStrictEqual } from 'node:util';
import { RESTARTED_ANNOTATION } from '@sluice/contract';
import { withoutEmpty } from '@sluice/drain';
import type { ObjectMeta } from '@sluice/runtime';
import { imageTag } from '../inventory/image-tag.ts';
import type { Container, Labels, PodSpec } from './inputs.ts';

/** Keys that record an object's history, or the tool that owns it and would prune a copy. */
const bookkeeping =
  /^(deployment\.kubernetes\.io\/|kubectl\.kubernetes\.io\/last-applied-configuration$|kubernetes\.io\/change-cause$|meta\.helm\.sh\/|argocd\.argoproj\.io\/(tracking-id|instance)$|(kustomize|helm)\.toolkit\.fluxcd\.io\/(name|namespace)$)/;

type UserMetadata = Pick<ObjectMeta, 'labels' | 'annotations'>;

/** Returns the labels and annotations that the user set. Empty maps are omitted. */
export function userMetadata(metadata: UserMetadata = {}): UserMetadata {
  const own = (map: Labels = {}) =>
    Object.fromEntries(Object.entries(map).filter(([key]) => !bookkeeping.test(key) && key !== RESTARTED_ANNOTATION));
  return withoutEmpty({ labels: own(metadata.labels), annotations: own(metadata.annotations) });
}

const podDefaults = {
  dnsPolicy: 'ClusterFirst',
  restartPolicy: 'Always',
  schedulerName: 'default-scheduler',
  securityContext: {},
  terminationGracePeriodSeconds: 30,
};
const containerDefaults = {
  resources: {},
  terminationMessagePath: '/dev/termination-log',
  terminationMessagePolicy: 'File',
};
const probeDefaults = { timeoutSeconds: 1, periodSeconds: 10, successThreshold: 1, failureThreshold: 3 };
const fileDefaults = { defaultMode: 0o644 };
/** Defaults of nested objects, by the name of the field that contains them. */
const nestedDefaults = new Map<string, object>([
  ['ports', { protocol: 'TCP' }],
  ['httpGet', { scheme: 'HTTP' }],
  ['grpc', { service: '' }],
  ['fieldRef', { apiVersion: 'v1' }],
  ['resourceFieldRef', { divisor: '0' }],
  ...['readinessProbe', 'livenessProbe', 'startupProbe'].map((field) => [field, probeDefaults] as const),
  ...['configMap', 'secret', 'projected', 'downwardAPI'].map((field) => [field, fileDefaults] as const),
]);

/** Removes the fields that have their Kubernetes default. The API server sets them again on the pods. */
export function withoutDefaults(pod: PodSpec): PodSpec {
  const { serviceAccount, serviceAccountName = serviceAccount, ...rest } = withoutNestedDefaults(pod, '') as PodSpec;
  const container = (one: Container) => without(one, { ...containerDefaults, imagePullPolicy: defaultPullPolicy(one) });
  return {
    ...(serviceAccountName && { serviceAccountName }),
    ...without(rest, podDefaults),
    containers: rest.containers.map(container),
    ...(rest.initContainers && { initContainers: rest.initContainers.map(container) }),
  };
}

function withoutNestedDefaults(value: unknown, field: string): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutNestedDefaults(item, field));
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).map(([key, item]) => [key, withoutNestedDefaults(item, key)]);
  return without(Object.fromEntries(entries), nestedDefaults.get(field) ?? {});
}

function without<T extends object>(object: T, defaults: object): T {
  const values = new Map(Object.entries(defaults));
  return Object.fromEntries(
    Object.entries(object).filter(([key, value]) => !isDeepStrictEqual(value, values.get(key))),
  ) as T;
}

function defaultPullPolicy({ image = '' }: Container): string {
  const { tag, digest } = imageParts(image);
  return tag === 'latest' || (tag === undefined && digest === undefined) ? 'Always' : 'IfNotPresent';
}

export function imageParts(image: string): { tag: string | undefined; digest: string | undefined } {
  return { tag: imageTag(image), digest: image.split('@')[1]?.split(':')[1] };
}
