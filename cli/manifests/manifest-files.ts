/** Reads and writes Kubernetes manifests with the YAML rules of kubectl. */
import { missingValueTypo } from '@sluice/kit/yaml';
import {
  type Document,
  isMap,
  isPair,
  isScalar,
  LineCounter,
  parseAllDocuments,
  type ScalarTag,
  stringify,
  visit,
} from 'yaml';
import { DeployError } from '../errors.ts';

/** A Kubernetes object from a file. Only its `kind` has been checked. */
export interface Manifest {
  readonly apiVersion?: unknown;
  readonly kind: string;
  readonly [field: string]: unknown;
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/**
 * The YAML 1.1 scalars that kubectl supports, such as `defaultMode: 0644` and `readOnly: yes`. The library's own 1.1
 * schema does not fit, because it also converts dates, `1:30` and `.`, which kubectl reads as strings.
 */
const kubectlScalars: ScalarTag[] = [
  { tag: 'tag:yaml.org,2002:bool', default: true, test: /^(?:[Yy]|[Yy]es|YES|[Oo]n|ON)$/, resolve: () => true },
  { tag: 'tag:yaml.org,2002:bool', default: true, test: /^(?:[Nn]|[Nn]o|NO|[Oo]ff|OFF)$/, resolve: () => false },
  { tag: 'tag:yaml.org,2002:int', default: true, test: /^0[0-7]+$/, resolve: (text) => Number.parseInt(text, 8) },
];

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
  const text = decode(bytes, source);
  const lineCounter = new LineCounter();
  const documents = parseAllDocuments(text, {
    customTags: (tags) => [...kubectlScalars, ...tags],
    merge: true,
    // Charts often repeat a label. As in kubectl, the last value wins.
    uniqueKeys: false,
    // Reject an unrendered `{{ value }}`, which is a map whose key is a map.
    stringKeys: true,
    prettyErrors: false,
    lineCounter,
  });
  return documents.map((document) => {
    const [error] = document.errors;
    if (error !== undefined) {
      const remedy = text.includes('{{') ? '. If it is a Helm template, render it with "helm template" first' : '';
      const { line } = lineCounter.linePos(error.pos[0]);
      throw new DeployError(`${source}, line ${line}: invalid YAML: ${error.message}${remedy}`);
    }
    const value = toValue(document, source);
    const typo = objectsIn(value).some(({ kind }) => INTERPRETED_KIND.test(kind)) ? findTypo(document) : undefined;
    if (typo !== undefined)
      throw new DeployError(`${source}, line ${lineCounter.linePos(typo.offset).line}: ${typo.message}`);
    const own = text.slice(document.range[0], document.range[2]).replace(/^(?!---\s)/, '---\n');
    return { text: own.replace(/(?<!\n)$/, '\n'), value };
  });
}

function toValue(document: Document, source: string): unknown {
  try {
    return document.toJS();
  } catch (failure) {
    throw new DeployError(`${source}: invalid YAML: ${(failure as Error).message}`);
  }
}

/** The kinds whose fields a command reads. Other objects are only copied, so kubectl still sees their typos. */
const INTERPRETED_KIND =
  /^((App)?Deployment|StatefulSet|DaemonSet|Rollout|Service|\w+PodAutoscaler|ScaledObject|PodDisruptionBudget)$/;

/** Finds a key without a colon, which `withoutNulls` would remove before the API server could reject it. */
function findTypo(document: Document): { offset: number; message: string } | undefined {
  let typo: ReturnType<typeof findTypo>;
  visit(document, {
    Pair(_, pair, path) {
      const [field, map] = path.slice(-2);
      if (!isMap(map) || !isScalar(pair.key)) return undefined;
      const isLabel = isPair(field) && stringMaps.includes(String(field.key)) && /^[\w./-]+$/.test(String(pair.key));
      const message = isLabel ? undefined : missingValueTypo(pair, map);
      if (message === undefined) return undefined;
      typo = { offset: pair.key.range?.[0] ?? 0, message };
      return visit.BREAK;
    },
  });
  return typo;
}

/** Decodes UTF-8, or UTF-16 with a byte order mark, which is what `>` writes in Windows PowerShell. */
function decode(bytes: Uint8Array, source: string): string {
  const mark = Buffer.from(bytes.subarray(0, 2)).toString('hex');
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[mark] ?? 'utf-8';
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes).replaceAll(/\r\n?/g, '\n');
  } catch {
    throw new DeployError(`${source} is not valid ${encoding.toUpperCase()} text. Save it as UTF-8`);
  }
}

function objectsIn(value: unknown): Manifest[] {
  if (Array.isArray(value)) return value.flatMap(objectsIn);
  if (!isObject(value) || typeof value.kind !== 'string') return [];
  const { kind, apiVersion, items } = value;
  if (!kind.endsWith('List') || !Array.isArray(items)) return [{ ...value, kind }];
  // The API server omits the type from the items of a typed list, such as a DeploymentList.
  const itemType = kind === 'List' ? {} : { apiVersion, kind: kind.slice(0, -'List'.length) };
  return items.filter(isObject).flatMap((item) => objectsIn({ ...itemType, ...item }));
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
  if (!isObject(value)) return value;
  const entries = Object.entries(value).flatMap(([key, item]) => {
    if (item !== null) return [[key, withoutNulls(item, key)]];
    return stringMaps.includes(field) && !selectorFields.includes(key) ? [[key, '']] : [];
  });
  return Object.fromEntries(entries);
}

/** Formats an object as a YAML document. Strings that kubectl would read as another type, such as "on", are quoted. */
export function formatManifest(object: object): string {
  return `---\n${stringify(object, { compat: 'yaml-1.1', aliasDuplicateObjects: false, lineWidth: 0 })}`;
}
