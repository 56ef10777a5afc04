import { CST, Lexer } from 'yaml';
import { YamlError } from './yaml-error.ts';

type Step = 'parseFlowCollection' | 'parseQuotedScalar';
/** The private members of the library's lexer that enforce indentation. The library has no option for this. */
type LexerInternals = Record<Step, () => Generator<string, unknown>> & { indentNext: number };

/**
 * Splits YAML into tokens as kubectl does: unlike in YAML 1.2, lines inside brackets, braces and quotes may have any
 * indentation. Throws a YamlError at a bracket or quote that is not closed, which would be reported far below it.
 */
export function* lexemesOf(text: string): Generator<string> {
  const brackets: number[] = [];
  let offset = 0;
  let isUnquotedScalar = false;
  for (const lexeme of indentationTolerantLexer().lex(text)) {
    const type: CST.TokenType | null = isUnquotedScalar ? null : CST.tokenType(lexeme);
    isUnquotedScalar = type === 'scalar';
    if (type === 'flow-error-end') break;
    if (type === 'flow-map-start' || type === 'flow-seq-start') brackets.push(offset);
    if (type === 'flow-map-end' || type === 'flow-seq-end') brackets.pop();
    if (type?.endsWith('quoted-scalar') && !isClosed(lexeme, text.charAt(offset + lexeme.length)))
      throw new YamlError(text, offset, `invalid YAML: the quote ${lexeme[0]} is not closed`);
    yield lexeme;
    // These two markers are not part of the text.
    if (type !== 'scalar' && type !== 'doc-mode') offset += lexeme.length;
  }
  const open = brackets.pop();
  if (open !== undefined) throw new YamlError(text, open, `invalid YAML: the bracket ${text[open]} is not closed`);
}

/** Without its closing quote, a value extends to the opening quote of a later value, which more text follows. */
function isClosed(quoted: string, next: string): boolean {
  return !quoted.includes('\n') || (quoted.at(-1) === quoted[0] && /^[\s,:\]}]?$/.test(next));
}

function indentationTolerantLexer(): Lexer {
  const lexer = new Lexer();
  const internals = lexer as unknown as LexerInternals;
  for (const name of ['parseFlowCollection', 'parseQuotedScalar'] as const) {
    const step = internals[name];
    internals[name] = function* () {
      const { indentNext } = internals;
      internals.indentNext = 0;
      const next = yield* step.call(lexer);
      internals.indentNext = indentNext;
      return next;
    };
  }
  return lexer;
}
