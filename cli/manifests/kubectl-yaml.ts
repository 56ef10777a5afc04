/** Where the values that kubectl reads from YAML differ from those of the YAML library. */
import { type Document, isScalar, Pair, type ScalarTag, stringify, visit } from 'yaml';

const BOOLEAN = 'tag:yaml.org,2002:bool';

/**
 * The YAML 1.1 scalars that kubectl supports, such as `defaultMode: 0644` and `readOnly: yes`. The library's own 1.1
 * schema does not fit, because it also converts dates, `1:30` and `.`, which kubectl reads as strings.
 */
export const kubectlScalars: ScalarTag[] = [
  { tag: BOOLEAN, default: true, test: /^(?:[Yy]|[Yy]es|YES|[Oo]n|ON)$/, resolve: () => true },
  { tag: BOOLEAN, default: true, test: /^(?:[Nn]|[Nn]o|NO|[Oo]ff|OFF)$/, resolve: () => false },
  { tag: 'tag:yaml.org,2002:int', default: true, test: /^[-+]?\.?\d[\w.+-]*$/, resolve: numberOrText },
];

/** Numbers may have underscores, and the prefixes of Go. */
function numberOrText(text: string): number | string {
  if (text.startsWith('.') && /\D_|_(?!\d)/.test(text)) return text;
  const digits = text.replace(/^[-+]|_/g, '').replace(/^0(?=[0-7]+$)/, '0o');
  const value = Number(digits);
  if (!Number.isFinite(value)) return text;
  return text.startsWith('-') ? 0 - value : value;
}

/** Converts a document. The last value of a repeated key wins, also if it comes from a merge key. */
export function toKubectlValue(document: Document): unknown {
  visit(document, {
    Pair(_, { key }) {
      if (!isScalar(key) || key.type !== 'PLAIN' || key.value !== '<<') return;
      key.addToJSMap = (context, map, value) => Object.assign(map, new Pair('<<', value).toJSON(undefined, context));
    },
  });
  return document.toJS({ maxAliasCount: MAX_ALIAS_COUNT });
}

/** Allows many objects to share an anchor, and still stops a document that expands exponentially. */
const MAX_ALIAS_COUNT = 10_000;

/** Characters that kubectl reads as a line break, or rejects, unless they are escaped. */
const UNPRINTABLE = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g;
/** Also matches the merge key, and text whose first lines would hide the indentation of a block. */
const NEEDS_ESCAPES = new RegExp(`${UNPRINTABLE.source}|^<<$|^\\n*\\t|^\\s*\\n\\s*$`);

const escapedString: ScalarTag = {
  tag: 'tag:yaml.org,2002:str',
  default: true,
  // The library prefers a tag that has a test to its own tag for strings.
  test: NEEDS_ESCAPES,
  identify: (value) => typeof value === 'string' && (NEEDS_ESCAPES.test(value) || numberOrText(value) !== value),
  resolve: (text) => text,
  stringify: ({ value }) => jsonAsYaml(JSON.stringify(value)),
};

/** Formats a value so that kubectl reads it unchanged. Strings that look like another type, such as "on", are quoted. */
export function formatYaml(value: unknown): string {
  return stringify(value, {
    compat: 'yaml-1.1',
    customTags: (tags) => [escapedString, ...tags],
    aliasDuplicateObjects: false,
    lineWidth: 0,
  });
}

/** Respells what kubectl reads in a JSON file but not in a YAML stream. Returns text that is not JSON unchanged. */
export function jsonAsYaml(text: string): string {
  try {
    JSON.parse(text);
  } catch {
    return text;
  }
  return text
    .replace(/\\(?:\\|\/|ud[89ab]..\\ud[c-f]..)/gi, (sequence) =>
      JSON.stringify(JSON.parse(`"${sequence}"`)).slice(1, -1),
    )
    .replace(UNPRINTABLE, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
