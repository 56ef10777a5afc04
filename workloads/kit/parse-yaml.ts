import { type Document, isPair, isScalar, LineCounter, parseAllDocuments, type Scalar, visit } from 'yaml';

export interface YamlOptions {
  /** Converts an unquoted number, given its value and its text. Default: `unambiguousNumber`. */
  readonly number?: (value: number, text: string) => unknown;
  /** The fields in which `yes`, `no`, `on` and `off` are booleans. Elsewhere they are text, such as the symbol `ON`. */
  readonly booleanFields?: readonly string[];
}

/** Allows 10,000 accounts to share nested anchors, and still stops a document that expands exponentially. */
const MAX_ALIAS_COUNT = 1_000_000;
/** These fields stay null when they are empty, so that an unfinished file cannot turn off authentication. */
const AUTH_FIELDS = ['auth', 'jwt'];
const BOOLEAN = /^(?:(?<yes>[Yy]|[Yy]es|YES|[Oo]n|ON)|[Nn]|[Nn]o|NO|[Oo]ff|OFF)$/;
const JSON_STRING = /"[^"\\]*(?:\\.[^"\\]*)*"(\s*:)?/g;

/**
 * Parses a YAML or JSON file that a user wrote. As with kubectl, merge keys work, and empty documents and empty fields
 * are ignored. Throws an Error for what could be read in two ways: a repeated key, a second document, an octal number,
 * or text that is not UTF-8.
 */
export function parseYaml(text: string, { number = unambiguousNumber, booleanFields = [] }: YamlOptions = {}): unknown {
  // The operator writes JSON, for which `JSON.parse` is many times faster.
  const json = parsePlainJson(text, number);
  if (json !== undefined) return json;
  const lineCounter = new LineCounter();
  const document = onlyDocument(parseAllDocuments(text, { merge: true, lineCounter }));
  if (document === undefined) return undefined;
  visit(document, {
    Scalar: (position, node, path) => {
      const parent = path.at(-1);
      const field = isPair(parent) && isScalar(parent.key) ? String(parent.key.value) : '';
      try {
        if (typeof node.value === 'string' && !node.value.isWellFormed())
          throw new Error('the text is not valid UTF-8. Save the file as UTF-8');
        if (position === 'key') return;
        if (typeof node.value === 'number') node.value = number(node.value, node.source ?? '');
        else if (booleanFields.includes(field)) node.value = asBoolean(node);
      } catch (error) {
        throw new Error(`line ${lineCounter.linePos(node.range?.[0] ?? 0).line}: ${(error as Error).message}`);
      }
    },
  });
  return document.toJS({ maxAliasCount: MAX_ALIAS_COUNT, reviver: withoutEmptyField });
}

/** Returns `value`. Throws if `text` has a leading zero that makes kubectl read another number. */
export function unambiguousNumber(value: number, text: string): number {
  const octal = /^[-+]?0[0-7]+$/.test(text) ? Number.parseInt(text, 8) : value;
  if (octal === value) return value;
  throw new Error(`${text} is ambiguous, because kubectl reads it as an octal number. Write ${value} or ${octal}`);
}

/** Returns undefined if the text is not JSON, or has a fault that the YAML parser reports with its line. */
function parsePlainJson(text: string, number: NonNullable<YamlOptions['number']>): unknown {
  // The reviver is also called for the root, which has no key in the text.
  let keys = -1;
  try {
    const value: unknown = JSON.parse(text, function (key, item, { source = '' }: { source?: string } = {}) {
      if (!Array.isArray(this)) keys++;
      return typeof item === 'number' ? number(item, source) : withoutEmptyField.call(this, key, item);
    });
    // `JSON.parse` keeps only the last value of a repeated key.
    for (const [, colon] of text.matchAll(JSON_STRING)) if (colon !== undefined) keys--;
    return keys === 0 && text.isWellFormed() ? value : undefined;
  } catch {
    return undefined;
  }
}

function onlyDocument(documents: readonly Document.Parsed[]): Document.Parsed | undefined {
  const [error] = documents.flatMap(({ errors }) => errors);
  if (error !== undefined) throw error;
  const filled = documents.filter(({ contents }) => (isScalar(contents) ? contents.value : contents) !== null);
  if (filled.length > 1) throw new Error(`the file has ${filled.length} YAML documents. Keep only one`);
  return filled[0];
}

function asBoolean({ type, value }: Scalar): unknown {
  const match = type === 'PLAIN' && typeof value === 'string' && BOOLEAN.exec(value);
  return match ? match.groups?.yes !== undefined : value;
}

function withoutEmptyField(this: unknown, key: unknown, value: unknown): unknown {
  return value === null && !Array.isArray(this) && !AUTH_FIELDS.includes(String(key)) ? undefined : value;
}
