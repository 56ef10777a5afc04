import { EqlSingle, Info, LabelMatchers, LineComment, parser, VectorSelector } from '@prometheus-io/lezer-promql';

/** A query that reads only the series of one namespace, or the reason why there is none. */
export type Confined = { readonly query: string } | { readonly why: string };

type SyntaxNode = ReturnType<typeof parser.parse>['topNode'];

const REMEDY = "Only the operator's --allow-cross-namespace-queries permits that";

/**
 * Adds a matcher for `namespace` to every selector of a PromQL query. The query's own matchers can only narrow it. Text
 * that does not parse is refused, because a server with another dialect could find further selectors in it.
 */
export function confineQuery(text: string, namespace: string): Confined {
  const matcher = `namespace="${namespace}"`;
  let query = '';
  let copied = 0;
  const replace = (from: number, to: number, replacement: string): void => {
    query += text.slice(copied, from) + replacement;
    copied = to;
  };
  const cursor = parser.parse(text).cursor();
  do {
    const { type, from, to, node } = cursor;
    if (type.isError) return { why: `the query has a PromQL parse error at character ${from + 1}` };
    if (type.id === Info) return { why: `info() reads series of other namespaces. ${REMEDY}` };
    const other = type.id === EqlSingle ? requiredNamespace(node, text) : undefined;
    if (other !== undefined && other !== namespace) return { why: `the query reads the namespace ${other}. ${REMEDY}` };
    // Prometheus ends a comment at a carriage return too, and this parser does not.
    if (type.id === LineComment) replace(from, to, '');
    if (type.id === LabelMatchers) replace(from, from + 1, `{${matcher},`);
    if (type.id === VectorSelector && node.getChild(LabelMatchers) === null) replace(to, to, `{${matcher}}`);
  } while (cursor.next());
  return { query: query + text.slice(copied) };
}

/** Returns the value of the matcher that has the operator `equals`, if it is a matcher for the label `namespace`. */
function requiredNamespace(equals: SyntaxNode, text: string): string | undefined {
  const { from, to } = equals.parent?.parent ?? equals;
  return /^namespace\s*=\s*["'`]([a-z0-9-]+)["'`]$/.exec(text.slice(from, to))?.[1];
}
