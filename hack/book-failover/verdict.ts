import { countDuplicates, findInversions, type Observation } from '../../workloads/sequence-counter/load/checkers.ts';

/** What the client found when it looked for everything that it was told. */
export interface Verdict {
  /** Members that were asked. */
  readonly members: number;
  /** Orders that were answered and are not at every member, or are another one there. */
  readonly lost: number;
  /** Orders that a member has beyond those that were answered, and answers that name the order of another one. */
  readonly doubled: number;
  /** Answers that put their order before one that was answered before it was sent, as a deposed leader would. */
  readonly staleAcks: number;
  /** Reads that did not show an order that was answered before. */
  readonly staleReads: number;
}

/** What a client has noted whose orders all have one price and one quantity, and were each sent until they were answered. */
export interface Evidence {
  /** The value is the id of the order, which is its place in the log. */
  readonly answers: readonly Observation[];
  /** Further orders, which stay open. */
  readonly resting: number;
  /** Orders that were looked for later, in vain. */
  readonly notFound: number;
  readonly staleReads: number;
  /** What each member has in the end. */
  readonly members: readonly { readonly openOrders: number; readonly trades: number }[];
}

/**
 * Pure. An order that was placed twice is answered once, so the answers alone cannot show it. But each trade takes two whole orders: trades
 * and open orders tell how many a member has ever taken, also when it has forgotten them.
 */
export function verdictOn({ answers, resting, notFound, staleReads, members }: Evidence): Verdict {
  const surplus = members.map(({ openOrders, trades }) => openOrders + 2 * trades - resting - answers.length);
  return {
    members: members.length,
    lost: Math.max(notFound, ...surplus.map((orders) => -orders)),
    doubled: countDuplicates(answers) + Math.max(0, ...surplus),
    staleAcks: findInversions(answers).length,
    staleReads,
  };
}
