/** Reads and writes Kubernetes manifests with the YAML rules of kubectl. */

import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { keyTypo, readDocuments, YamlError } from '@sluice/kit/yaml';
import { isRecord } from '@sluice/runtime';
import { type Document, isMap, isPair, isScalar, visit } from 'yaml';
import { DeployError } from '../errors.ts';
import { formatYaml, jsonAsYaml, kubectlScalars, toKubectlValue } from './kubectl-yaml.ts';
import { splitConcatenated } from './split-concatenated.ts';

/** A Kubernetes object from a file. Only its `kind` has been checked. */
export interface Manifest {
  readonly apiVersion?: unknown;
  readonly kind: string;
  readonly [field: string]: unknown;
}

/**
 * Returns the objects in a YAML or JSON file, with the items of lists in place of the lists. Documents that are not
 * Kubernetes objects are skipped, and null fields are removed. Throws a DeployError that names `source` and the line if
 * the file cannot be parsed.
 */
export function parseManifests(bytes: Uint8Array, source: string): Manifest[] {
  return parseDocuments(bytes, source).flatMap(({ value }) => objectsIn(withoutNulls(value)));
}

export interface ManifestDocument {
  /** The document as it was written, starting with `---` and ending with a line feed. */
  readonly text: string;
  readonly value: unknown;
}

/** Like `parseManifests`, but returns every document as it is. */
export function parseDocuments(bytes: Uint8Array, source: string): ManifestDocument[] {
  const parts = splitConcatenated(decode(bytes, source));
  return parts.flatMap((part, index) => {
    try {
      return documentsIn(part);
    } catch (error) {
      if (!(error instanceof YamlError)) throw new DeployError(`${source}: invalid YAML: ${(error as Error).message}`);
      const linesBefore = parts.slice(0, index).join('').split('\n').length - 1;
      throw new DeployError(`${source}, line ${linesBefore + error.line}: ${error.reason}`);
    }
  });
}

function documentsIn(text: string): ManifestDocument[] {
  const documents = readDocuments(text, { customTags: (tags) => [...kubectlScalars, ...tags], uniqueKeys: false });
  return documents.map((document) => {
    rejectJoinedObjects(document, text);
    const value = toKubectlValue(document);
    if (objectsIn(value).some(({ kind }) => INTERPRETED_KIND.test(kind))) rejectTypos(document, text);
    const own = jsonAsYaml(text.slice(document.range[0], document.range[2])).replace(/^(?!---\s)/, '---\n');
    return { text: own.replace(/(?<!\n)$/, '\n'), value };
  });
}

/** The kinds whose fields a command reads. Other objects are only copied, so kubectl still sees their typos. */
const INTERPRETED_KIND =
  /^((App)?Deployment|StatefulSet|DaemonSet|Rollout|Service|\w+PodAutoscaler|ScaledObject|PodDisruptionBudget)$/;

/** Files that were concatenated without `---` are one document, in which the last object would replace the others. */
function rejectJoinedObjects({ contents }: Document, text: string): void {
  const keys = isMap(contents) ? contents.items.map(({ key }) => key).filter(isScalar) : [];
  const repeated = ['apiVersion', 'kind', 'metadata'].map((name) => keys.filter(({ value }) => value === name)[1]);
  if (repeated.includes(undefined)) return;
  const start = Math.min(...repeated.map((key) => key?.range?.[0] ?? 0));
  throw new YamlError(text, start, 'a second object starts here. Put a line with --- before it');
}

/** `withoutNulls` would remove a key without a colon before the API server could reject it. */
function rejectTypos(document: Document, text: string): void {
  visit(document, {
    Pair(_, pair, path) {
      const field = path.at(-2);
      if (!isScalar(pair.key)) return;
      const isLabel = isPair(field) && stringMaps.includes(String(field.key)) && /^[\w./-]+$/.test(String(pair.key));
      const typo = isLabel ? undefined : keyTypo(pair);
      if (typo !== undefined) throw new YamlError(text, pair.key.range?.[0] ?? 0, typo);
    },
  });
}

/** Decodes UTF-8, or UTF-16 with a byte order mark, which is what `>` writes in Windows PowerShell. */
function decode(bytes: Uint8Array, source: string): string {
  const encoding = getBOMEncoding(bytes) ?? 'utf-8';
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes).replaceAll(/\r\n?/g, '\n');
  } catch {
    throw new DeployError(`${source} is not valid ${encoding.toUpperCase()} text. Save it as UTF-8`);
  }
}

export function objectsIn(value: unknown): Manifest[] {
  const objects: Manifest[] = [];
  mapObjects(value, (object) => {
    objects.push(object);
    return object;
  });
  return objects;
}

/** Replaces each Kubernetes object in the value of a document, including the items of lists. */
export function mapObjects(value: unknown, replace: (object: Manifest) => Manifest): unknown {
  if (Array.isArray(value)) return value.map((item) => mapObjects(item, replace));
  if (!isRecord(value) || typeof value.kind !== 'string') return value;
  const { kind, apiVersion, items } = value;
  if (!kind.endsWith('List') || !Array.isArray(items)) return replace({ ...value, kind });
  // The API server omits the type from the items of a typed list, such as a DeploymentList.
  const itemType = kind === 'List' ? {} : { apiVersion, kind: kind.slice(0, -'List'.length) };
  return {
    ...value,
    items: items.map((item) => (isRecord(item) ? mapObjects({ ...itemType, ...item }, replace) : item)),
  };
}

/** Maps in which the API server reads a null value as an empty string. */
const stringMaps = ['labels', 'annotations', 'matchLabels', 'nodeSelector', 'selector'];
/** Lists in which it does the same. */
const stringLists = ['command', 'args', 'values'];
/** The fields of a label selector. The `selector` of a Service has labels instead. */
const selectorFields = ['matchLabels', 'matchExpressions'];

export function withoutNulls(value: unknown, field = ''): unknown {
  if (Array.isArray(value)) {
    const items = stringLists.includes(field) ? value.map((item) => item ?? '') : value.filter((item) => item !== null);
    return items.map((item) => withoutNulls(item));
  }
  if (!isRecord(value)) return value;
  const entries = Object.entries(value).flatMap(([key, item]) => {
    if (item !== null) return [[key, withoutNulls(item, key)]];
    return stringMaps.includes(field) && !selectorFields.includes(key) ? [[key, '']] : [];
  });
  return Object.fromEntries(entries);
}

/** Formats an object as a YAML document that kubectl reads as the same object. */
export function formatManifest(object: object): string {
  return `---\n${formatYaml(object)}`;
}
