import { isObject, type Json, type JsonObject } from './json.ts';

/**
 * Describes how server-side apply merges a field. The fields of a `struct` are owned individually; a key that is
 * neither in `fields` nor covered by `elements` counts as a named field with an unknown schema. An `atomic` value is
 * owned as a whole.
 */
export type FieldSchema =
  | { readonly type: 'struct'; readonly fields: Readonly<Record<string, FieldSchema>>; readonly elements?: FieldSchema }
  | { readonly type: 'atomic' }
  | { readonly type: 'set' }
  | { readonly type: 'list'; readonly keys: Readonly<Record<string, Json | undefined>>; readonly item: FieldSchema };

export const atomic: FieldSchema = { type: 'atomic' };
export const stringSet: FieldSchema = { type: 'set' };
/** The schema for unknown fields: objects are structs and lists are atomic. */
export const unknownFields: FieldSchema = { type: 'struct', fields: {} };
/**
 * The merge schema for values that a CRD leaves unspecified. It is like `unknownFields`, except that object keys count
 * as map keys, not as named fields.
 */
const openFields: FieldSchema = {
  type: 'struct',
  fields: {},
  get elements() {
    return openFields;
  },
};
export const mapOf = (elements: FieldSchema): FieldSchema => ({ type: 'struct', fields: {}, elements });
export const struct = (fields: Record<string, FieldSchema>): FieldSchema => ({ type: 'struct', fields });

/**
 * Returns the schema of a list whose items are identified by `keys`. A key may have a default, such as protocol TCP.
 */
export function listOf(
  keys: Readonly<Record<string, Json | undefined>>,
  fields: Record<string, FieldSchema> = {},
): FieldSchema {
  return { type: 'list', keys, item: struct(fields) };
}

export const byName = { name: undefined };
const byType = { type: undefined };

export const conditions = listOf(byType);

export const metadataFields: FieldSchema = struct({
  annotations: mapOf(atomic),
  labels: mapOf(atomic),
  finalizers: stringSet,
  ownerReferences: {
    type: 'list',
    keys: { uid: undefined },
    item: atomic,
  },
});

const container = {
  env: listOf(byName, { valueFrom: struct({ configMapKeyRef: atomic, secretKeyRef: atomic, fieldRef: atomic }) }),
  ports: listOf({ containerPort: undefined, protocol: 'TCP' }),
  resources: struct({ claims: listOf(byName), limits: mapOf(atomic), requests: mapOf(atomic) }),
  volumeDevices: listOf({ devicePath: undefined }),
  volumeMounts: listOf({ mountPath: undefined }),
};

export const podSpec: FieldSchema = struct({
  containers: listOf(byName, container),
  initContainers: listOf(byName, container),
  ephemeralContainers: listOf(byName, container),
  hostAliases: listOf({ ip: undefined }),
  imagePullSecrets: listOf(byName),
  nodeSelector: atomic,
  overhead: mapOf(atomic),
  resourceClaims: listOf(byName),
  schedulingGates: listOf(byName),
  topologySpreadConstraints: listOf(
    { topologyKey: undefined, whenUnsatisfiable: undefined },
    { labelSelector: atomic },
  ),
  volumes: listOf(byName),
});

export const podTemplate: FieldSchema = struct({ metadata: metadataFields, spec: podSpec });

/** Returns the schema of an object that has `fields` and the standard `metadata`. */
export const objectSchema = (fields: Record<string, FieldSchema>): FieldSchema =>
  struct({ ...fields, metadata: metadataFields });

/** Derives the field schema of a custom resource from the OpenAPI schema in its CRD. */
export function schemaFromOpenApi(openApi: JsonObject): FieldSchema {
  const schema = fromOpenApi(openApi);
  return objectSchema(schema.type === 'struct' ? schema.fields : {});
}

function fromOpenApi(node: Json | undefined): FieldSchema {
  if (!isObject(node)) return openFields;
  if (node.type === 'array') return fromOpenApiList(node);
  if (node['x-kubernetes-map-type'] === 'atomic') return atomic;
  if (isObject(node.properties)) {
    const fields = Object.entries(node.properties).map(([name, property]) => [name, fromOpenApi(property)] as const);
    return struct(Object.fromEntries(fields));
  }
  if (node.type === 'object') return mapOf(fromOpenApi(node.additionalProperties));
  return openFields;
}

function fromOpenApiList(node: JsonObject): FieldSchema {
  if (node['x-kubernetes-list-type'] === 'set') return stringSet;
  const names = node['x-kubernetes-list-map-keys'];
  if (node['x-kubernetes-list-type'] !== 'map' || !Array.isArray(names)) return atomic;
  const properties = isObject(node.items) && isObject(node.items.properties) ? node.items.properties : {};
  const keys = names.map((name) => {
    const property = properties[String(name)];
    return [String(name), isObject(property) ? property.default : undefined] as const;
  });
  return { type: 'list', keys: Object.fromEntries(keys), item: fromOpenApi(node.items) };
}
