import { FieldError } from '@sluice/contract';
import type { Static, TSchema } from 'typebox';
import { type Document, isMap, isNode, isPair, isScalar, isSeq, type Node, visit } from 'yaml';
import { keyTypo, readDocuments, scalarTypo, YamlError } from '../yaml/index.ts';
import { checkSchema } from './check-schema.ts';
import { type FieldRules, normalize } from './normalize.ts';

/** A kind of configuration file. */
export interface ConfigFormat<Schema extends TSchema, Config> extends FieldRules {
  readonly schema: Schema;
  /** The fields in which typos do not matter, because the program does not use their content. */
  readonly unusedFields?: readonly string[];
  /** Checks what the schema cannot express, and throws a FieldError. */
  readonly convert: (settings: Static<Schema>) => Config;
}

/** Allows 10,000 accounts to share nested anchors, and still stops a document that expands exponentially. */
const MAX_ALIAS_COUNT = 1_000_000;

/** Parses a YAML or JSON file that a user wrote. Throws an Error that names the line and the cause of its first fault. */
export function parseConfig<Schema extends TSchema, Config>(
  text: string,
  format: ConfigFormat<Schema, Config>,
): Config {
  // Numbers stay text until the schema asks for an integer, because a double cannot hold every decimal.
  const documents = readDocuments(text, { schema: 'failsafe', customTags: ['null', 'bool'] });
  const [document, second] = documents.filter(({ contents }) => !isScalar(contents) || contents.value !== null);
  if (document === undefined) throw new Error('the file is empty');
  if (second !== undefined) throw new YamlError(text, second.range[0], 'a second document starts here. Keep only one');
  rejectTypos(document, text, format.unusedFields ?? []);
  try {
    const value = normalize(document.toJS({ maxAliasCount: MAX_ALIAS_COUNT }), format.schema, format);
    return format.convert(checkSchema(value, format.schema));
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    throw new YamlError(text, offsetOf(document.contents, error.path.split(/[.[\]]+/)), error.message);
  }
}

function rejectTypos(document: Document, text: string, unusedFields: readonly string[]): void {
  visit(document, (_, node, path) => {
    const typo = isPair(node) ? keyTypo(node) : scalarTypo(node);
    if (typo === undefined) return;
    const isUnused = path.some((parent) => isPair(parent) && unusedFields.includes(String(parent.key)));
    // An alias can carry an anchored node into a field that is used.
    const isAnchored = [...path, node].some((one) => isNode(one) && 'anchor' in one && one.anchor !== undefined);
    if (!isUnused || isAnchored) throw new YamlError(text, startOf(node), typo);
  });
}

/** Returns the position of the field at `path`, or of its nearest parent that is written out. */
function offsetOf(node: unknown, [name, ...rest]: readonly string[], parentOffset = startOf(node)): number {
  const pair = isMap(node) ? node.items.find(({ key }) => String(key) === name) : undefined;
  if (pair !== undefined) return offsetOf(pair.value, rest, startOf(pair));
  const item = isSeq(node) && name ? node.items[Number(name)] : undefined;
  return item === undefined ? parentOffset : offsetOf(item, rest);
}

function startOf(node: unknown): number {
  return ((isPair(node) ? node.key : node) as Node).range?.[0] ?? 0;
}
