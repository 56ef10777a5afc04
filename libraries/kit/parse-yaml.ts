import {
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  type Node,
  type Pair,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import { OPTIONAL_AUTH_FIELDS } from './auth/auth-config.ts';
import { keyTypo, pastedTextTypo, type ReadOptions, readDocuments, YamlError } from './yaml/index.ts';

export interface YamlOptions extends Pick<ReadOptions, 'maxItems'> {
  /** Converts an unquoted number, given its value and its text. Default: `unambiguousNumber`. */
  readonly number?: (value: number, text: string) => unknown;
  /** The fields in which `yes`, `no`, `on` and `off` are booleans. Elsewhere they are text, such as the symbol `ON`. */
  readonly booleanFields?: readonly string[];
  /**
   * The fields that count as absent if they are empty, besides those of the authentication settings. Never list a
   * field whose absence widens access or removes a limit.
   */
  readonly optionalFields?: readonly string[];
  /** The fields whose content is not checked, because the program does not use it. */
  readonly uncheckedFields?: readonly string[];
}

type Rules = Required<Omit<YamlOptions, 'maxItems'>>;

/** Allows 10,000 accounts to share nested anchors, and still stops a document that expands exponentially. */
const MAX_ALIAS_COUNT = 1_000_000;
const BOOLEAN = /^(?:(?<yes>[Yy]|[Yy]es|YES|[Oo]n|ON)|[Nn]|[Nn]o|NO|[Oo]ff|OFF)$/;
const JSON_STRING = /"[^"\\]*(?:\\.[^"\\]*)*"(\s*:)?/g;
/** The value of an empty field until merge keys are resolved, so that it overrides a merged field. */
const ABSENT = Symbol('absent');

/**
 * Parses a YAML or JSON file that a user wrote. As with kubectl, merge keys work and empty documents are ignored.
 * Throws an Error that names the line of a likely typo, of an empty field that is not optional, or of what could be
 * read in two ways: a repeated key, a second document, an octal number, or text that is not UTF-8.
 */
export function parseYaml(text: string, options: YamlOptions = {}): unknown {
  const rules: Rules = {
    number: options.number ?? unambiguousNumber,
    booleanFields: options.booleanFields ?? [],
    optionalFields: [...OPTIONAL_AUTH_FIELDS, ...(options.optionalFields ?? [])],
    // The members of a key set are defined by its issuer.
    uncheckedFields: ['jwks', ...(options.uncheckedFields ?? [])],
  };
  // The operator writes JSON, for which `JSON.parse` is many times faster.
  const json = parsePlainJson(text, rules);
  if (json !== undefined) return json;
  const document = onlyDocument([...readDocuments(text, { maxItems: options.maxItems ?? {} })]);
  if (document === undefined) return undefined;
  new RuleCheck(rules, text).node(document.contents, '', true);
  return document.toJS({
    maxAliasCount: MAX_ALIAS_COUNT,
    reviver: (_key, value) => (value === ABSENT ? undefined : value),
  });
}

/** Returns the whole number `value`. Throws if `text` has a leading zero or a point that could mean another number. */
export function unambiguousNumber(value: number, text: string): number {
  if (/^[1-9]\d{0,2}\.000$/.test(text))
    throw new Error(`${text} is ambiguous, because the point could separate thousands. Write ${value} or ${value}000`);
  const octal = /^[-+]?0[0-7]+$/.test(text) ? Number.parseInt(text, 8) : value;
  if (octal === value) return value;
  throw new Error(`${text} is ambiguous, because kubectl reads it as an octal number. Write ${value} or ${octal}`);
}

/** Returns undefined if the text is not JSON, or may have a fault that the YAML parser reports with its line. */
function parsePlainJson(text: string, { number, optionalFields }: Rules): unknown {
  // The reviver is also called for the root, which has no key in the text.
  let keys = -1;
  let hasEmptyField = false;
  try {
    const value: unknown = JSON.parse(text, function (key, item, { source = '' }: { source?: string } = {}) {
      const isField = !Array.isArray(this);
      if (isField) keys++;
      if (typeof item === 'number') return number(item, source);
      if (item !== null || !isField) return item;
      hasEmptyField ||= !optionalFields.includes(key);
      return undefined;
    });
    // `JSON.parse` keeps only the last value of a repeated key.
    for (const [, colon] of text.matchAll(JSON_STRING)) if (colon !== undefined) keys--;
    return keys === 0 && !hasEmptyField && text.isWellFormed() ? value : undefined;
  } catch {
    return undefined;
  }
}

function onlyDocument(documents: readonly Document.Parsed[]): Document.Parsed | undefined {
  const filled = documents.filter(({ contents }) => (isScalar(contents) ? contents.value : contents) !== null);
  if (filled.length > 1) throw new Error(`the file has ${filled.length} YAML documents. Keep only one`);
  return filled[0];
}

/** Checks the nodes of one document in order, and converts its numbers, booleans and empty fields in place. */
class RuleCheck {
  private readonly anchors = new Map<string, Node>();
  private readonly rules: Rules;
  private readonly text: string;

  constructor(rules: Rules, text: string) {
    this.rules = rules;
    this.text = text;
  }

  node(node: unknown, path: string, isInCheckedField: boolean): void {
    if (!isNode(node) || isAlias(node)) return;
    if (node.anchor !== undefined) this.anchors.set(node.anchor, node);
    // An alias can carry an anchored node into a checked field.
    const isChecked = isInCheckedField || node.anchor !== undefined;
    if (isMap(node)) this.map(node, path, isChecked);
    else if (isSeq(node))
      for (const [index, item] of node.items.entries()) this.node(item, `${path}[${index}]`, isChecked);
    else if (isChecked) this.scalar(node);
  }

  private map(map: YAMLMap, path: string, isChecked: boolean): void {
    const seen = new Set<unknown>();
    for (const pair of map.items) {
      const typo = isChecked ? keyTypo(pair, map) : undefined;
      if (typo !== undefined) this.fail(pair.key, typo);
      const key = isScalar(pair.key) ? pair.key.value : pair.key;
      if (seen.has(key)) this.fail(pair.key, `map keys must be unique, but "${String(key)}" is repeated`);
      seen.add(key);
      if (isChecked) this.checkText(pair.key);
      this.field(pair, String(key), path, isChecked);
    }
  }

  private field(pair: Pair, name: string, parent: string, isInCheckedField: boolean): void {
    const { booleanFields, optionalFields, uncheckedFields } = this.rules;
    const path = parent === '' ? name : `${parent}.${name}`;
    this.node(pair.value, path, isInCheckedField && !uncheckedFields.includes(name));
    const value = isAlias(pair.value) ? this.anchors.get(pair.value.source) : pair.value;
    if (!isScalar(value)) return;
    if (booleanFields.includes(name)) value.value = asBoolean(value);
    if (value.value !== null && value.value !== ABSENT) return;
    if (!isInCheckedField || optionalFields.includes(name)) value.value = ABSENT;
    else if (!uncheckedFields.includes(name)) this.fail(pair.key, `${path} must be given a value, or be removed`);
  }

  private scalar(node: Scalar): void {
    this.checkText(node);
    const typo = pastedTextTypo(node);
    if (typo !== undefined) this.fail(node, typo);
    try {
      if (typeof node.value === 'number') node.value = this.rules.number(node.value, node.source ?? '');
    } catch (error) {
      this.fail(node, (error as Error).message);
    }
  }

  private checkText(node: unknown): void {
    if (isScalar(node) && typeof node.value === 'string' && !node.value.isWellFormed())
      this.fail(node, 'the text is not valid UTF-8. Save the file as UTF-8');
  }

  private fail(node: unknown, message: string): never {
    throw new YamlError(this.text, (isNode(node) && node.range?.[0]) || 0, message);
  }
}

function asBoolean({ type, value }: Scalar): unknown {
  const match = type === 'PLAIN' && typeof value === 'string' && BOOLEAN.exec(value);
  return match ? match.groups?.yes !== undefined : value;
}
