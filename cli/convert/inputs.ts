/** The objects that a conversion reads, and the check of their structure. */

import type { Container, PodSpec } from '@sluice/drain';
import { schemaErrors } from '@sluice/kit/check-schema';
import { type Deployment, isRecord, type KubeObject, type PodDisruptionBudget, type Service } from '@sluice/runtime';
import { DeployError } from '../errors.ts';
import type { Manifest } from '../manifests/manifest-files.ts';

export type { Container, PodSpec };
export type Labels = Readonly<Record<string, string>>;

/** A Deployment that has a pod spec. */
export type Workload = Deployment & { spec: NonNullable<Deployment['spec']> & { template: { spec: PodSpec } } };

/** A HorizontalPodAutoscaler, a KEDA ScaledObject or a VerticalPodAutoscaler. */
export type Autoscaler = KubeObject & { spec?: Partial<Record<'scaleTargetRef' | 'targetRef', ScaleTarget>> };
interface ScaleTarget {
  readonly kind?: string;
  readonly name?: string;
}

export interface Inputs {
  readonly all: readonly Manifest[];
  readonly deployments: readonly Workload[];
  readonly services: readonly Service[];
  readonly autoscalers: readonly Autoscaler[];
  readonly budgets: readonly PodDisruptionBudget[];
}

// These schemas have only the fields that the conversion reads. The API server validates the others.
const fields = (properties: object = {}, required: readonly string[] = []) => ({
  type: 'object',
  properties,
  required,
  additionalProperties: true,
});
const list = (items: object = fields()) => ({ type: 'array', items });
const string = { type: 'string' };
const integer = { type: 'integer' };
const boolean = { type: 'boolean' };

const labeled = { labels: fields(), annotations: fields() };
const metadata = fields({ ...labeled, name: string, namespace: string, ownerReferences: list() }, ['name']);
const probe = fields({ terminationGracePeriodSeconds: integer });
const container = fields(
  {
    name: string,
    image: string,
    ports: list(fields({ name: string, containerPort: integer, protocol: string })),
    terminationMessagePath: string,
    env: list(),
    lifecycle: fields({ preStop: fields() }),
    resources: fields(),
    securityContext: fields(),
    readinessProbe: fields(),
    livenessProbe: probe,
    startupProbe: probe,
    volumeMounts: list(),
  },
  ['name', 'image'],
);
const pod = fields(
  {
    containers: { ...list(container), minItems: 1 },
    initContainers: list(container),
    volumes: list(),
    securityContext: fields({ runAsUser: integer, runAsNonRoot: boolean }),
    terminationGracePeriodSeconds: integer,
    hostNetwork: boolean,
    hostPID: boolean,
    shareProcessNamespace: boolean,
  },
  ['containers'],
);
const template = fields({ metadata: fields(labeled), spec: pod }, ['spec']);
const strategy = fields({ rollingUpdate: fields() });
const selector = fields({ matchLabels: fields(), matchExpressions: list(fields({ values: list(string) })) });
const ports = list(fields({ name: string, port: integer }));

const schemas = {
  workload: fields({ spec: fields({ template }) }),
  deployment: fields({ metadata, spec: fields({ strategy, template }, ['template']) }, ['metadata', 'spec']),
  service: fields({ metadata, spec: fields({ selector: fields(), ports }) }, ['metadata']),
  autoscaler: fields({ metadata }, ['metadata']),
  budget: fields({ metadata, spec: fields({ selector }) }, ['metadata']),
};

/** Selects the relevant objects. Throws a DeployError that lists all malformed fields. */
export function inputsOf(manifests: readonly Manifest[]): Inputs {
  const problems: string[] = [];
  const select = <T>(schema: object, ...types: string[]): T[] => {
    const selected = manifests.filter((one) => types.includes(typeOf(one)));
    for (const one of selected) {
      const title = [one.kind, ...(isRecord(one.metadata) && one.metadata.name ? [one.metadata.name] : [])].join(' ');
      problems.push(...schemaErrors(one, schema).map(({ message }) => `${title}: ${message}`));
    }
    return selected as T[];
  };
  const inputs: Inputs = {
    all: manifests,
    deployments: select(schemas.deployment, 'apps/Deployment', 'extensions/Deployment'),
    services: select(schemas.service, '/Service'),
    autoscalers: select(
      schemas.autoscaler,
      'autoscaling/HorizontalPodAutoscaler',
      'keda.sh/ScaledObject',
      'autoscaling.k8s.io/VerticalPodAutoscaler',
    ),
    budgets: select(schemas.budget, 'policy/PodDisruptionBudget'),
  };
  const untyped = manifests.filter(({ apiVersion }) => typeof apiVersion !== 'string');
  problems.push(...untyped.map(({ kind }) => `${kind}: apiVersion is missing`));
  if (problems.length > 0) throw new DeployError(['the input is not valid:', ...problems].join('\n  '));
  return inputs;
}

/** Returns the malformed fields of a workload's `spec.template`. */
export function templateProblems(template: unknown): string[] {
  return schemaErrors({ spec: { template: template ?? {} } }, schemas.workload).map(({ message }) => message);
}

/** Returns `<API group>/<kind>`. */
export function typeOf({ apiVersion, kind }: Manifest): string {
  return `${String(apiVersion).split('/').slice(0, -1).join('/')}/${kind}`;
}
