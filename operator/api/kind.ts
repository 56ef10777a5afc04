import type { KubeObject, Resource } from '@sluice/runtime';
import type { Rule } from './schema.ts';
import type { SchemaNode } from './schema-node.ts';

export const GROUP = 'sluice.dev';
export const VERSION = 'v1alpha1';

/** A column of `kubectl get`; those with `wide` only with `-o wide`. */
export interface PrinterColumn {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'date';
  readonly jsonPath: string;
  readonly description: string;
  readonly wide?: true;
}

/** Everything that is known about a kind: CRD and reference page are made from it. */
export interface KindDefinition<T extends KubeObject = KubeObject> {
  readonly resource: Resource<T>;
  readonly singular: string;
  readonly shortName: string;
  /** First sentence of `kubectl explain`. */
  readonly description: string;
  readonly spec: SchemaNode;
  readonly status: SchemaNode;
  /** Rules over the whole object; they can see `metadata.name`. */
  readonly rules: readonly Rule[];
  readonly columns: readonly PrinterColumn[];
  /** Types of the conditions in status, each with what True means. */
  readonly conditions: Readonly<Record<string, string>>;
}

/** What conditions mean that every kind has. */
export const commonConditions = {
  Accepted:
    'The operator has validated the spec and can apply it. While this is False, the last accepted spec keeps running.',
  Ready:
    'Everything that the spec requires exists and is serving. This condition summarizes the state of the resource.',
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

/** Longest name of a resource, so that the names made from it still fit into the 63 characters of a label or Service. */
export const MAX_NAME_LENGTH = 40;

export const nameRules: readonly Rule[] = [
  {
    rule: `self.metadata.name.size() <= ${MAX_NAME_LENGTH}`,
    message: `metadata.name must be at most ${MAX_NAME_LENGTH} characters, because pod and Service names are derived from it`,
  },
  {
    rule: "self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')",
    message:
      'metadata.name must be lower-case letters, digits and "-", starting with a letter and ending with a letter or digit, because it is used as a Service name',
  },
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
