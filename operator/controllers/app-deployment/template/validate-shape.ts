import type { AppDeployment } from '@sluice/api';
import { isRecord } from '@sluice/runtime';

// The CRD schema stores the template unvalidated. This file checks the types of the fields that the operator reads, and
// leaves the rest to the API server.

type Fields = Readonly<Record<string, unknown>>;
type Shape = 'object' | 'list' | 'number';

const isOf: Readonly<Record<Shape, (value: unknown) => boolean>> = {
  object: isRecord,
  list: (value) => Array.isArray(value) && value.every(isRecord),
  number: Number.isSafeInteger,
};
const words: Readonly<Record<Shape, string>> = {
  object: 'an object',
  list: 'a list of objects',
  number: 'an integer',
};

const podShape: Readonly<Record<string, Shape>> = {
  containers: 'list',
  initContainers: 'list',
  volumes: 'list',
  securityContext: 'object',
  terminationGracePeriodSeconds: 'number',
};
const containerShape: Readonly<Record<string, Shape>> = {
  env: 'list',
  ports: 'list',
  volumeDevices: 'list',
  volumeMounts: 'list',
  lifecycle: 'object',
  resources: 'object',
  securityContext: 'object',
  readinessProbe: 'object',
  livenessProbe: 'object',
  startupProbe: 'object',
};

/** Returns a message for the first template field that has the wrong type, or undefined if there is none. */
export function wrongTypeMessage(template: AppDeployment['spec']['template']): string | undefined {
  const { metadata, spec } = (template ?? {}) as { readonly metadata?: unknown; readonly spec?: unknown };
  const top = wrongField({ metadata, spec }, { metadata: 'object', spec: 'object' }, 'template', false);
  if (top !== undefined || !isRecord(spec)) return top;
  // Helm charts commonly render `imagePullSecrets: null`.
  const shape = spec.imagePullSecrets === null ? podShape : { ...podShape, imagePullSecrets: 'list' as const };
  const inPod = wrongField(spec, shape, 'template.spec');
  if (inPod !== undefined) return inPod;
  for (const list of ['containers', 'initContainers'] as const) {
    for (const [index, container] of ((spec[list] ?? []) as readonly Fields[]).entries()) {
      const wrong = wrongField(container, containerShape, `template.spec.${list}[${index}]`);
      if (wrong !== undefined) return wrong;
    }
  }
  return undefined;
}

/**
 * Describes the first field of the wrong type. With `mayBeNull`, a null object or number counts as omitted, as in the
 * Kubernetes API.
 */
function wrongField(
  fields: Fields,
  shape: Readonly<Record<string, Shape>>,
  path: string,
  mayBeNull = true,
): string | undefined {
  for (const [name, wanted] of Object.entries(shape)) {
    const value = fields[name];
    if (value === undefined || (value === null && mayBeNull && wanted !== 'list')) continue;
    if (!isOf[wanted](value)) return `${path}.${name} must be ${words[wanted]}`;
  }
  return undefined;
}
