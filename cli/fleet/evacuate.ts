import { OrderBook } from '@sluice/api';
import { Node } from '@sluice/runtime';
import { readLiveBook, requireMember } from '../book/live-book.ts';
import { reclone } from '../book/reclone.ts';
import { switchover } from '../book/switchover.ts';
import { EXIT_FAILURE } from '../plugin/errors.ts';
import type { Session } from '../plugin/session.ts';

export interface EvacuateFlags {
  readonly allNamespaces?: boolean;
  readonly dryRun?: boolean;
  /** The limit for each member, in seconds. */
  readonly timeout: number;
}

interface Move {
  readonly namespace: string;
  readonly book: string;
  readonly pod: string;
  readonly isOnlyCopy: boolean;
}

/** Throws unless a member that is deleted from the node `name` would be scheduled on another. */
export function checkEvacuation(name: string, nodes: readonly Node[]): void {
  const node = nodes.find(({ metadata }) => metadata.name === name);
  if (node === undefined) throw new Error(`node ${name} not found`);
  if (node.spec?.unschedulable !== true) {
    throw new Error(`the members could be scheduled on ${name} again. First run: kubectl cordon ${name}`);
  }
  const isAvailable = ({ spec, status }: Node): boolean =>
    spec?.unschedulable !== true &&
    status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') === true;
  if (!nodes.some(isAvailable)) throw new Error('no other node is ready and schedulable. Add or uncordon a node');
}

export function planEvacuation(node: string, books: readonly OrderBook[]): Move[] {
  return books.flatMap(({ metadata: { namespace = '', name: book }, spec, status }) =>
    (status?.members ?? [])
      .filter((member) => member.node === node)
      .map(({ name: pod }) => ({
        namespace,
        book,
        pod,
        isOnlyCopy: spec.replicas === 1 || status?.recovery?.phase === 'Standby',
      })),
  );
}

/** Moves one member at a time, and stops at the first that cannot move. `reclone` protects each quorum. */
export async function evacuate(session: Session, node: string, flags: EvacuateFlags): Promise<number> {
  const { client, print, warn } = session;
  if (!flags.dryRun) checkEvacuation(node, (await client.list(Node, {})).items);
  const { items } = await client.list(OrderBook, { namespace: flags.allNamespaces ? '' : session.namespace });
  const moves = planEvacuation(node, items);
  if (moves.length === 0)
    print(`No order book member${flags.allNamespaces ? '' : ` of namespace ${session.namespace}`} runs on ${node}.`);
  for (const [index, move] of moves.entries()) {
    const member = `${move.namespace}/${move.pod}`;
    if (move.isOnlyCopy) {
      warn(`${member} stays on ${node}, because its order book has no other member to copy the data from.`);
      continue;
    }
    print(`${flags.dryRun ? 'Would move' : 'Moving'} ${member} (${index + 1} of ${moves.length}).`);
    if (!flags.dryRun) await moveMember({ ...session, namespace: move.namespace }, node, move, flags.timeout);
  }
  return moves.some(({ isOnlyCopy }) => isOnlyCopy) ? EXIT_FAILURE : 0;
}

async function moveMember(session: Session, node: string, { book, pod }: Move, timeout: number): Promise<void> {
  const live = await readLiveBook(session, book);
  const member = requireMember(live, pod);
  if (member.pod?.spec?.nodeName !== node) return session.print(`${pod} has already left ${node}.`);
  if (live.leader === member) await switchover(session, book, { timeout });
  await reclone(session, book, pod, { timeout });
}
