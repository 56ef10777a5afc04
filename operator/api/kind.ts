import type { KubeObject, Resource } from '@sluice/runtime';
import { patternRule, type Rule } from './schema.ts';
import type { SchemaNode } from './schema-node.ts';

export const GROUP = 'sluice.dev';
export const VERSION = 'v1alpha1';

/** A column of `kubectl get`. A `wide` column is shown only with `-o wide`. */
export interface PrinterColumn {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'date';
  readonly jsonPath: string;
  readonly description: string;
  readonly wide?: true;
}

/** The complete definition of a kind, from which its CRD and its reference page are generated. */
export interface KindDefinition<T extends KubeObject = KubeObject> {
  readonly resource: Resource<T>;
  readonly singular: string;
  readonly shortName: string;
  /** First sentence of `kubectl explain`. */
  readonly description: string;
  readonly spec: SchemaNode;
  readonly status: SchemaNode;
  /** CEL validation rules on the whole object, which can access `metadata.name`. */
  readonly rules: readonly Rule[];
  readonly columns: readonly PrinterColumn[];
  /** Maps each condition type in the status to a description of what True means. */
  readonly conditions: Readonly<Record<string, string>>;
}

export type ObjectOf<Definition> = Definition extends KindDefinition<infer T> ? T : never;

type Hyphenated<Text> = Text extends `${infer First}${infer Rest}`
  ? `${First extends Lowercase<First> ? First : `-${Lowercase<First>}`}${Hyphenated<Rest>}`
  : '';
export type Slug<Kind extends string> = Hyphenated<Uncapitalize<Kind>>;

/** Returns `order-book` for OrderBook: the name of a kind's folders, image, container and `app.kubernetes.io/name`. */
export function slugOf<Kind extends string>(kind: Kind): Slug<Kind> {
  return kind.replaceAll(/\B[A-Z]/g, '-$&').toLowerCase() as Slug<Kind>;
}

/** Descriptions of the conditions that all kinds share. */
export const commonConditions = {
  Accepted:
    'The operator has validated the spec and can apply it. While this is False, the last accepted spec keeps running.',
  Ready:
    'Everything that the spec requires exists and is serving. This condition summarizes the state of the resource.',
} as const;

/** Descriptions of the conditions that GitOps tools read, for the kinds that derive them from Ready. */
export const kstatusConditions = {
  Reconciling:
    'The resource is not ready yet, and is expected to become ready without user action. Present only while True, as kstatus expects.',
  Stalled: 'The resource is not ready and needs user action. Present only while True, as kstatus expects.',
} as const;

export const authenticatedCondition = {
  Authenticated:
    'Clients must present a valid token. False with spec.auth.allowAnonymous, when any client that can reach the Service may use it.',
} as const;

export const exposedCondition = {
  Exposed:
    'Requests for the host and path in spec.expose are routed to the pods. Present only when spec.expose is set.',
} as const;

export const isolatedCondition = {
  Isolated:
    'A NetworkPolicy created by the operator restricts ingress to the pods. It has an effect only if the network plugin of the cluster enforces NetworkPolicies.',
} as const;

/** Maximum length of a resource name, so that derived names fit the 63-character limit of labels and Services. */
export const MAX_NAME_LENGTH = 40;

export const nameRules: readonly Rule[] = [
  {
    rule: `self.metadata.name.size() <= ${MAX_NAME_LENGTH}`,
    message: `metadata.name must be at most ${MAX_NAME_LENGTH} characters, because pod and Service names are derived from it`,
  },
  patternRule(
    '^[a-z]([-a-z0-9]*[a-z0-9])?$',
    'metadata.name must be lower-case letters, digits and "-", starting with a letter and ending with a letter or digit, because it is used as a Service name',
    'self.metadata.name',
  ),
];

export function conditionColumn(name: string, type: string, field: 'status' | 'reason', wide?: true): PrinterColumn {
  return {
    name,
    type: 'string',
    jsonPath: `.status.conditions[?(@.type=="${type}")].${field}`,
    description: `${field === 'status' ? 'Status' : 'Reason'} of the ${type} condition.`,
    ...(wide === undefined ? {} : { wide }),
  };
}

export const ageColumn: PrinterColumn = {
  name: 'Age',
  type: 'date',
  jsonPath: '.metadata.creationTimestamp',
  description: 'Time since the resource was created.',
};
