import { formatTable } from '@sluice/kit/terminal-text';
import { formatReference } from '../plugin/references.ts';
import { type Assessment, hasProblem } from '../status/assess.ts';
import { isProblem } from '../status/finding.ts';

/** Formats a summary line followed by a table. */
export function fleetTable(items: readonly Assessment[], onlyProblems: boolean): string {
  const withProblems = items.filter(hasProblem);
  const namespaces = new Set(items.flatMap(({ namespace }) => namespace || [])).size;
  const summary = `${items.length} resources in ${namespaces} namespaces, ${withProblems.length} with problems`;
  const hasReleases = items.some(({ details }) => details.release !== undefined);
  const rows = (onlyProblems ? withProblems : items).map((item) => {
    return [
      item.namespace,
      formatReference(item.kind, item.name),
      item.version,
      ...(hasReleases ? [String(item.details.release ?? '')] : []),
      stateText(item),
    ];
  });
  return rows.length === 0
    ? summary
    : `${summary}\n\n${formatTable(['NAMESPACE', 'RESOURCE', 'VERSION', ...(hasReleases ? ['RELEASE'] : []), 'STATE'], rows)}`;
}

function stateText({ kind, state, findings }: Assessment): string {
  const [first, ...rest] = findings.filter(isProblem);
  if (state === 'Starting') return 'starting';
  if (first === undefined && kind === 'FleetUpgrade') return `${findings[0]?.reason}: ${findings[0]?.message}`;
  if (first === undefined) return state === 'Ready' ? 'ready' : `ready (${state.toLowerCase()})`;
  const others = [...new Set(rest.map(({ reason }) => reason))];
  return `${first.reason}: ${first.message.replaceAll('\n', ' ')}${others.length === 0 ? '' : ` (also ${others.join(', ')})`}`;
}
