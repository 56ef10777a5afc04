import type { OrderBook, SuspectNode } from '@sluice/api';
import { formatTable, singleLine } from '@sluice/kit/terminal-text';
import { formatAge } from '../plugin/duration.ts';

/** What the order books report about one node. */
export interface NodeReport {
  readonly node: string;
  readonly members: number;
  readonly leaders: number;
  readonly evidence: readonly (SuspectNode & { readonly namespace: string; readonly orderBook: string })[];
}

/** Lists the nodes that run members or are suspect, those with the most evidence first. */
export function nodeReports(books: readonly OrderBook[]): NodeReport[] {
  const members = Map.groupBy(
    books.flatMap(({ status }) => status?.members ?? []),
    ({ node }) => node,
  );
  const suspects = books.flatMap(({ metadata: { namespace = '', name }, status }) =>
    (status?.suspectNodes ?? []).map((suspect) => ({ ...suspect, namespace, orderBook: name })),
  );
  const evidence = Map.groupBy(suspects, ({ node }) => node);
  return [...new Set([...members.keys(), ...evidence.keys()])]
    .filter((node) => node !== undefined)
    .map((node) => ({
      node,
      members: members.get(node)?.length ?? 0,
      leaders: members.get(node)?.filter(({ role }) => role === 'Leader').length ?? 0,
      evidence: evidence.get(node) ?? [],
    }))
    .toSorted((a, b) => b.evidence.length - a.evidence.length || a.node.localeCompare(b.node));
}

export function isSuspect({ evidence }: NodeReport): boolean {
  return evidence.length > 0;
}

/** Formats a summary of `all`, a table of `shown` and their evidence. */
export function nodeTable(all: readonly NodeReport[], shown: readonly NodeReport[], nowMs: number): string {
  const summary = `${all.filter(isSuspect).length} of ${all.length} nodes suspect`;
  if (shown.length === 0) return summary;
  const rows = shown.map((one) => [one.node, isSuspect(one) ? 'Suspect' : 'OK', one.members, one.leaders]);
  const evidence = shown
    .flatMap((one) => one.evidence)
    .map((one) =>
      singleLine(
        `${one.node}, ${formatAge(one.lastObservedTime, nowMs)} ago, ${one.namespace}/${one.orderBook}: ${one.evidence}`,
      ),
    );
  return [summary, formatTable(['NODE', 'STATE', 'MEMBERS', 'LEADERS'], rows), evidence.join('\n')]
    .join('\n\n')
    .trimEnd();
}
