import { Backup, OrderBook } from '@sluice/api';
import { type Cell, formatTable } from '@sluice/kit/terminal-text';
import type { KubeObject } from '@sluice/runtime';
import type { ViewFlags } from '../plugin/flags.ts';
import { currentCondition } from '../plugin/readiness.ts';
import { nameOf } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { showView, type View } from '../plugin/view.ts';

/** Shows the restorable range of each order book, followed by the snapshots from oldest to newest. */
function backupsView(books: readonly OrderBook[], backups: readonly Backup[], withNamespace: boolean): View {
  const table = <T extends KubeObject>(header: string[], objects: readonly T[], row: (object: T) => Cell[]): string => {
    const first = withNamespace ? 0 : 1;
    const rows = objects.map((object) =>
      [object.metadata.namespace, object.metadata.name, ...row(object)].slice(first),
    );
    return rows.length === 0 ? '' : formatTable(['NAMESPACE', ...header].slice(first), rows);
  };
  const timeOf = ({ status, metadata }: Backup): number => Date.parse(status?.time ?? metadata.creationTimestamp ?? '');
  const items = backups.toSorted((a, b) => timeOf(a) - timeOf(b));
  const ranges = books.map((book) => {
    const { namespace, name } = book.metadata;
    return { namespace, orderBookName: name, state: archivingState(book), ...book.status?.backup };
  });
  const tables = [
    table(['BOOK', 'STATE', 'RESTORABLE FROM', 'TO', 'SEQUENCES', 'GAPS'], books, rangeCells),
    table(['BACKUP', 'BOOK', 'PHASE', 'TIME', 'SEQUENCE', 'BYTES', 'VERIFIED'], items, snapshotCells),
  ];
  return { data: { items, ranges }, text: tables.filter(Boolean).join('\n\n') || 'No backups found.' };
}

function archivingState(book: OrderBook): string {
  return book.spec.backup === undefined ? 'NotConfigured' : (currentCondition(book, 'BackedUp')?.reason ?? 'Unknown');
}

function rangeCells(book: OrderBook): Cell[] {
  const range = book.status?.backup;
  const sequences = range && `${range.firstSequence}-${range.lastSequence}`;
  return [archivingState(book), range?.firstTime, range?.lastTime, sequences, range?.gaps];
}

function snapshotCells({ spec, status }: Backup): Cell[] {
  const { phase, time, sequence, sizeBytes, verified } = status ?? {};
  return [spec.orderBookName, phase, time, sequence, sizeBytes, verified?.toString()];
}

export function listBackups(session: Session, reference: string | undefined, flags: ViewFlags): Promise<number> {
  const { client, namespace } = session;
  const { allNamespaces = false } = flags;
  const scope = allNamespaces ? {} : { namespace };
  const wanted = reference === undefined ? undefined : nameOf(OrderBook, reference);
  const isWanted = (name: string): boolean => wanted === undefined || name === wanted;
  return showView(session, flags, async () => {
    const books = (await client.list(OrderBook, scope)).items.filter(({ metadata }) => isWanted(metadata.name));
    const backups = (await client.list(Backup, scope)).items.filter(({ spec }) => isWanted(spec.orderBookName));
    if (wanted !== undefined && books.length + backups.length === 0) {
      throw new Error(`OrderBook ${wanted} not found in ${allNamespaces ? 'any namespace' : `namespace ${namespace}`}`);
    }
    return backupsView(books, backups, allNamespaces);
  });
}
