import { parser, VectorSelector } from '@prometheus-io/lezer-promql';
import { ruleGroups } from './rules.ts';

/** Returns the distinct series selectors of all rules. Throws if a rule is not valid PromQL. */
export function ruleSelectors(): string[] {
  const selectors = new Set<string>();
  for (const { expr } of ruleGroups().flatMap(({ rules }) => rules)) {
    parser.parse(expr).iterate({
      enter: ({ type, from, to }) => {
        if (type.isError) throw new Error(`invalid PromQL at character ${from}: ${expr}`);
        if (type.id === VectorSelector) selectors.add(expr.slice(from, to));
      },
    });
  }
  return [...selectors];
}
