import * as Type from 'typebox';
import type { TValidationError } from 'typebox/error';
import { Value } from 'typebox/value';
import { parse } from 'yaml';

const imageRef = Type.String({ minLength: 1, maxLength: 512, pattern: '^[A-Za-z0-9][A-Za-z0-9._:/@-]*$' });
const byVersion = Type.Record(Type.String({ pattern: '^[0-9]+\\.[0-9]+\\.[0-9]+' }), imageRef, {
  minProperties: 1,
  additionalProperties: false,
});
const schema = Type.Object(
  { drain: imageRef, orderBook: byVersion, sequenceCounter: byVersion },
  { additionalProperties: false },
);

/** Which image runs which version of our own workloads. The operator is given one as a YAML file (`--catalog`). */
export type ImageCatalog = Type.Static<typeof schema>;

/** Reads a catalogue from YAML. Throws an Error that names the first wrong place. */
export function parseImageCatalog(yaml: string): ImageCatalog {
  const catalog: unknown = parse(yaml);
  if (Value.Check(schema, catalog)) return catalog;
  // An unknown field is reported twice: first as one that the schema `false` forbids, which tells the reader nothing.
  const fault = Value.Errors(schema, catalog).find(({ keyword }) => keyword !== 'boolean');
  throw new Error(
    `image catalog: ${placeOf(fault) || 'the document'} is invalid (${fault?.message ?? 'unreadable'}); expected drain: <image>, and orderBook and sequenceCounter as maps from a version such as 1.0.0 to an image`,
  );
}

/** The dotted path of the field at fault. One that is missing or unknown is named itself, not the object around it. */
function placeOf(fault: TValidationError | undefined): string {
  if (fault === undefined) return '';
  const path = fault.instancePath.split('/').slice(1);
  if (fault.keyword === 'required') path.push(...fault.params.requiredProperties.slice(0, 1));
  if (fault.keyword === 'additionalProperties') path.push(...fault.params.additionalProperties.slice(0, 1));
  return path.join('.');
}
