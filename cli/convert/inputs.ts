/** The objects that a conversion reads, and the check of their structure. */
import type { Container, PodSpec } from '@sluice/drain';
import type { Deployment, KubeObject, PodDisruptionBudget, Service } from '@sluice/runtime';
import { DeployError } from '../errors.ts';
import { isObject, type Manifest } from '../manifests/manifest-files.ts';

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

const scalars = {
  string: { name: 'a string', matches: (value: unknown) => typeof value === 'string' },
  integer: { name: 'an integer', matches: Number.isInteger },
  boolean: { name: 'true or false', matches: (value: unknown) => typeof value === 'boolean' },
};

/** The type of a value: a scalar, a list of one item shape, or an object whose fields are required if they end with `!`. */
type Shape = keyof typeof scalars | readonly [Shape] | { readonly [field: string]: Shape };

const metadata = { labels: {}, annotations: {} };
const named = { 'metadata!': { ...metadata, 'name!': 'string', namespace: 'string', ownerReferences: [{}] } } as const;
const probe = { terminationGracePeriodSeconds: 'integer' } as const;
const container = {
  'name!': 'string',
  'image!': 'string',
  ports: [{ name: 'string', containerPort: 'integer', protocol: 'string' }],
  terminationMessagePath: 'string',
  env: [{}],
  lifecycle: { preStop: {} },
  resources: {},
  securityContext: {},
  readinessProbe: {},
  livenessProbe: probe,
  startupProbe: probe,
  volumeMounts: [{}],
} as const;
const pod = {
  'containers!': [container],
  initContainers: [container],
  volumes: [{}],
  securityContext: { runAsUser: 'integer', runAsNonRoot: 'boolean' },
  terminationGracePeriodSeconds: 'integer',
  hostNetwork: 'boolean',
  hostPID: 'boolean',
  shareProcessNamespace: 'boolean',
} as const;
const selector = { matchLabels: {}, matchExpressions: [{ values: ['string'] }] } as const;

/** The fields that the conversion reads. The API server validates the others when it creates the pods. */
const shapes = {
  deployment: { ...named, 'spec!': { strategy: { rollingUpdate: {} }, 'template!': { metadata, 'spec!': pod } } },
  service: { ...named, spec: { selector: {}, ports: [{ name: 'string', port: 'integer' }] } },
  autoscaler: named,
  budget: { ...named, spec: { selector } },
} as const satisfies Record<string, Shape>;

/** Selects the relevant objects. Throws a DeployError that lists all malformed fields. */
export function inputsOf(manifests: readonly Manifest[]): Inputs {
  const problems: string[] = [];
  const select = <T>(shape: Shape, ...types: string[]): T[] => {
    const selected = manifests.filter((one) => types.includes(typeOf(one)));
    for (const one of selected) {
      const title = [one.kind, ...(isObject(one.metadata) && one.metadata.name ? [one.metadata.name] : [])].join(' ');
      problems.push(...shapeProblems(one, shape, '').map((problem) => `${title}: ${problem}`));
    }
    return selected as T[];
  };
  const inputs: Inputs = {
    all: manifests,
    deployments: select(shapes.deployment, 'apps/Deployment', 'extensions/Deployment'),
    services: select(shapes.service, '/Service'),
    autoscalers: select(
      shapes.autoscaler,
      'autoscaling/HorizontalPodAutoscaler',
      'keda.sh/ScaledObject',
      'autoscaling.k8s.io/VerticalPodAutoscaler',
    ),
    budgets: select(shapes.budget, 'policy/PodDisruptionBudget'),
  };
  const untyped = manifests.filter(({ apiVersion }) => typeof apiVersion !== 'string');
  problems.push(...untyped.map(({ kind }) => `${kind}: apiVersion is missing`));
  if (problems.length > 0) throw new DeployError(['the input is not valid:', ...problems].join('\n  '));
  return inputs;
}

/** Returns the malformed fields of a workload's `spec.template`. */
export function templateProblems(template: unknown): string[] {
  return shapeProblems(template, shapes.deployment['spec!']['template!'], 'spec.template');
}

/** Returns `<API group>/<kind>`. */
export function typeOf({ apiVersion, kind }: Manifest): string {
  return `${String(apiVersion).split('/').slice(0, -1).join('/')}/${kind}`;
}

function shapeProblems(value: unknown, shape: Shape, path: string): string[] {
  if (typeof shape === 'string') {
    const { name, matches } = scalars[shape];
    if (matches(value)) return [];
    return [`${path} must be ${name}${typeof value === 'string' ? `, not the string ${JSON.stringify(value)}` : ''}`];
  }
  if (Array.isArray(shape)) {
    if (!Array.isArray(value)) return [`${path} must be a list`];
    return value.flatMap((item, index) => shapeProblems(item, shape[0], `${path}[${index}]`));
  }
  if (!isObject(value)) return [`${path} must be an object`];
  return Object.entries(shape).flatMap(([key, fieldShape]) => {
    const field = key.replace('!', '');
    const fieldPath = path === '' ? field : `${path}.${field}`;
    const item = value[field];
    const isAbsent = item === undefined || (Array.isArray(item) && item.length === 0 && Array.isArray(fieldShape));
    if (isAbsent) return key === field ? [] : [`${fieldPath} is missing`];
    return shapeProblems(item, fieldShape, fieldPath);
  });
}
