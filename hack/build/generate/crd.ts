import { allKinds, type KindDefinition, RULES, type Rule, type SchemaNode } from '@sluice/api';
import { stringify } from 'yaml';
import type { GeneratedFile, Generator } from './generator.ts';
import { fullDescription, mandatoryFields } from './schema-descriptions.ts';

export const crdGenerator: Generator = {
  name: 'crds',
  directories: ['crds'],
  files: () => Object.values(allKinds).map(crdFile),
};

function crdFile(kind: KindDefinition): GeneratedFile {
  const { group, plural } = kind.resource;
  const yaml = stringify(customResourceDefinition(kind), {
    // Write YAML 1.1, because kubectl reads that version, in which an unquoted `y` or `n` is a boolean.
    version: '1.1',
    lineWidth: 120,
    aliasDuplicateObjects: false,
  });
  return {
    path: `crds/${group}_${plural}.yaml`,
    content: `# Generated from operator/api by \`make generate\`; do not edit.\n${yaml}`,
  };
}

/** The CustomResourceDefinition of a kind (apiextensions.k8s.io/v1). */
export function customResourceDefinition(kind: KindDefinition) {
  const { group, version, kind: name, plural, namespaced } = kind.resource;
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      names: {
        kind: name,
        listKind: `${name}List`,
        plural,
        singular: kind.singular,
        shortNames: [kind.shortName],
        // `kubectl get sluice` would fail for users of one namespace if the category had a cluster-scoped kind.
        ...(namespaced && { categories: ['sluice'] }),
      },
      scope: namespaced ? 'Namespaced' : 'Cluster',
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          schema: { openAPIV3Schema: rootSchema(kind) },
          subresources: {
            status: {},
            ...(isScalable(kind) && {
              scale: {
                specReplicasPath: '.spec.replicas',
                statusReplicasPath: kind.status.properties?.servingReplicas
                  ? '.status.servingReplicas'
                  : '.status.replicas',
                labelSelectorPath: '.status.selector',
              },
            }),
          },
          additionalPrinterColumns: kind.columns.map(({ wide, ...column }) => ({
            ...column,
            ...(wide ? { priority: 1 } : {}),
          })),
        },
      ],
    },
  };
}

export function isScalable({ spec }: KindDefinition): boolean {
  return spec.properties?.replicas !== undefined;
}

function rootSchema(kind: KindDefinition) {
  return {
    type: 'object',
    description: kind.description,
    required: ['spec'],
    properties: {
      apiVersion: { type: 'string', description: `${kind.resource.group}/${kind.resource.version}.` },
      kind: { type: 'string', description: `${kind.resource.kind}.` },
      metadata: { type: 'object' },
      spec: structural(kind.spec),
      // kstatus treats a resource without a status as ready. Generations start at 1, so this one is not yet observed.
      status: { ...structural(kind.status), default: { observedGeneration: 0 } },
    },
    ...(kind.rules.length > 0 && { [RULES]: kind.rules.map(validation) }),
  };
}

/**
 * Converts a node to a structural schema. Custom keywords become part of the description, and fields that have a
 * default are not required.
 */
function structural(node: SchemaNode): Record<string, unknown> {
  const { [RULES]: rules, properties, required: _required, items, additionalProperties, ...rest } = node;
  const required = mandatoryFields(node);
  return {
    ...rest,
    description: fullDescription(node),
    ...(node.default === undefined ? {} : { default: filledDefault(node, node.default) }),
    ...(required.length === 0 ? {} : { required }),
    ...(properties === undefined
      ? {}
      : {
          properties: Object.fromEntries(Object.entries(properties).map(([name, field]) => [name, structural(field)])),
        }),
    ...(items === undefined ? {} : { items: structural(items) }),
    ...(additionalProperties === undefined ? {} : { additionalProperties }),
    ...(rules === undefined ? {} : { [RULES]: rules.map(validation) }),
  };
}

/**
 * Returns `value` with its nested defaults applied. The API server validates a default against the rules without
 * applying the nested defaults first.
 */
function filledDefault(node: SchemaNode, value: unknown): unknown {
  if (Array.isArray(value) && node.items !== undefined) {
    const { items } = node;
    return value.map((item) => filledDefault(items, item));
  }
  if (typeof value !== 'object' || value === null) return value;
  const given: Record<string, unknown> = { ...value };
  for (const [name, field] of Object.entries(node.properties ?? {})) {
    const inner = given[name] ?? field.default;
    if (inner !== undefined) given[name] = filledDefault(field, inner);
  }
  return given;
}

/**
 * Sets the reason of a validation rule: `FieldValueRequired` if it has a `fieldPath`, and `FieldValueForbidden` for a
 * transition rule, which forbids a change. Other rules get the API server's default, `FieldValueInvalid`.
 */
function validation({ pattern: _pattern, ...rule }: Rule) {
  if (rule.fieldPath !== undefined) return { ...rule, reason: 'FieldValueRequired' };
  return rule.rule.includes('oldSelf') ? { ...rule, reason: 'FieldValueForbidden' } : { ...rule };
}
