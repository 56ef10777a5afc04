import { getHeapStatistics } from 'node:v8';
import {
  Composer,
  type CST,
  type Document,
  type DocumentOptions,
  isAlias,
  isNode,
  type ParseOptions,
  Parser,
  type SchemaOptions,
  visit,
} from 'yaml';
import { lexemesOf } from './lexemes.ts';
import { foreignText } from './typos.ts';
import { YamlError } from './yaml-error.ts';

export interface ReadOptions extends ParseOptions, DocumentOptions, SchemaOptions {
  /** The maximum lengths of top-level lists, by field. They are enforced before the rest of the text is read. */
  readonly maxItems?: Readonly<Record<string, number>>;
  /** The size of the heap. Default: that of this process. */
  readonly heapBytes?: number;
}

/** The library parses and writes recursively, and overflows the stack at about twice this depth. */
const MAX_DEPTH = 400;
/** Twice the memory of a parsed token, because the size of the heap includes the young generation. */
const BYTES_PER_TOKEN = 380;
const TOO_LARGE =
  'the document is too large for the memory of this process. Shorten it, or raise --max-old-space-size in NODE_OPTIONS';

/**
 * Reads the documents of a YAML stream one at a time. Merge keys are enabled, and repeated keys are left to the caller.
 * Throws a YamlError that names the cause if the syntax is invalid or a limit is exceeded.
 */
export function* readDocuments(text: string, options: ReadOptions = {}): Generator<Document.Parsed> {
  const composer = new Composer({ merge: true, uniqueKeys: false, ...options });
  for (const document of composer.compose(tokensOf(text, options))) {
    const [error] = document.errors;
    if (error !== undefined) {
      const { offset, cause } = foreignText(text, error.pos[0]) ?? { offset: error.pos[0], cause: error.message };
      throw new YamlError(text, offset, `invalid YAML: ${cause}`);
    }
    if (text.includes('*', document.range[0])) checkAliases(document, text);
    yield document;
  }
}

function* tokensOf(
  text: string,
  { maxItems = {}, heapBytes = getHeapStatistics().heap_size_limit }: ReadOptions,
): Generator<CST.Token> {
  const parser = new Parser();
  let tokens = 0;
  for (const lexeme of lexemesOf(text)) {
    for (const token of parser.next(lexeme)) {
      tokens = 0;
      yield token;
    }
    const problem = ++tokens * BYTES_PER_TOKEN > heapBytes ? TOO_LARGE : exceededLimit(parser.stack, maxItems);
    if (problem !== undefined) throw new YamlError(text, parser.offset, problem);
  }
  yield* parser.end();
}

/** `stack` holds the document and its collections that are still open, outermost first. */
function exceededLimit(stack: readonly CST.Token[], maxItems: Readonly<Record<string, number>>): string | undefined {
  if (stack.length > MAX_DEPTH + 2) return `lists and maps are nested more than ${MAX_DEPTH} levels deep`;
  const [, root, list] = stack;
  if (root === undefined || list === undefined || !('items' in root && 'items' in list)) return undefined;
  const key = root.items.at(-1)?.key;
  const field = key && 'source' in key ? key.source : '';
  const most = maxItems[field] ?? Number.POSITIVE_INFINITY;
  // The last item may be only a comment or a trailing comma.
  return list.items.length > most + 1 ? `${field} must be a list of at most ${most} entries` : undefined;
}

function checkAliases(document: Document.Parsed, text: string): void {
  const anchors = new Map<string, unknown>();
  visit(document, (_, node, path) => {
    if (isAlias(node)) {
      const target = anchors.get(node.source);
      const fail = (problem: string) =>
        new YamlError(text, node.range?.[0] ?? 0, `invalid YAML: the alias *${node.source} ${problem}`);
      if (target === undefined) throw fail('has no anchor before it. If it is text, put it in quotes');
      if (path.some((parent) => parent === target)) throw fail('is inside its own anchor');
    } else if (isNode(node) && node.anchor !== undefined) anchors.set(node.anchor, node);
  });
}
