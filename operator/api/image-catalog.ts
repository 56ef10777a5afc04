import * as Type from 'typebox';
import type { TValidationError } from 'typebox/error';
import { Value } from 'typebox/value';
import { parse } from 'yaml';
import { type CatalogKindName, catalogKindNames } from './workload-kinds.ts';

export type CatalogKey = Uncapitalize<CatalogKindName>;

export function catalogKeyOf(kind: CatalogKindName): CatalogKey {
  return (kind.charAt(0).toLowerCase() + kind.slice(1)) as CatalogKey;
}

const imageRef = Type.String({ minLength: 1, maxLength: 512, pattern: '^[A-Za-z0-9][A-Za-z0-9._:/@-]*$' });
const byVersion = Type.Record(Type.String({ pattern: '^[0-9]+\\.[0-9]+\\.[0-9]+' }), imageRef, {
  minProperties: 1,
  additionalProperties: false,
});
const secretName = Type.String({ maxLength: 253, pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$' });
const pullSecrets = Type.Array(Type.Object({ name: secretName }, { additionalProperties: false }), { maxItems: 16 });
const keys = catalogKindNames.map(catalogKeyOf);
const images = Object.fromEntries(keys.map((key) => [key, byVersion])) as Record<CatalogKey, typeof byVersion>;
const schema = Type.Object(
  { drain: imageRef, ...images, imagePullSecrets: Type.Optional(pullSecrets) },
  { additionalProperties: false },
);

/**
 * Maps each version of Sluice's workloads to an image. The operator reads it from a YAML file (`--catalog`).
 * `imagePullSecrets` is added to every pod that runs one of the images. It names Secrets in the namespace of that pod.
 */
export type ImageCatalog = Type.Static<typeof schema>;

/** Parses an image catalog from YAML. Throws an Error that names the first invalid field. */
export function parseImageCatalog(yaml: string): ImageCatalog {
  const catalog: unknown = parse(yaml);
  if (Value.Check(schema, catalog)) return catalog;
  // An unknown field is reported twice. Skip the first error, which only says that the schema `false` forbids it.
  const fault = Value.Errors(schema, catalog).find(({ keyword }) => keyword !== 'boolean');
  throw new Error(
    `image catalog: ${pathOf(fault) || 'the document'} is invalid (${fault?.message ?? 'unreadable'}); expected drain: <image>, ${keys.join(' and ')} as maps from a version such as 1.0.0 to an image, and optionally imagePullSecrets: [{name: <Secret>}]`,
  );
}

/** Returns the dotted path of the invalid field. For a missing or unknown field, the path includes its name. */
function pathOf(fault: TValidationError | undefined): string {
  if (fault === undefined) return '';
  const path = fault.instancePath.split('/').slice(1);
  if (fault.keyword === 'required') path.push(...fault.params.requiredProperties.slice(0, 1));
  if (fault.keyword === 'additionalProperties') path.push(...fault.params.additionalProperties.slice(0, 1));
  return path.join('.');
}
