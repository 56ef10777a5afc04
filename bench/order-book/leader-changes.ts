import { setTimeout as pause } from 'node:timers/promises';
import { until } from '../../workloads/order-book/log/replicated/testing/until.ts';
import { leaderAmong, type Member, place, startPods } from '../../workloads/order-book/members/testing/pods.ts';
import { repeatInLanes } from '../load/pacer.ts';

/** An event that makes the leader lose leadership. */
export interface LeaderChange {
  begin(leader: Member): Promise<unknown> | undefined;
  /** Undoes the event, so that the former leader runs normally again. */
  end?(leader: Member): Promise<void>;
}

const signal = ({ server }: Member, name: NodeJS.Signals): undefined => void process.kill(server.pid, name);

export const leaderChanges: Readonly<Record<'transfer' | 'kill' | 'hang', LeaderChange>> = {
  transfer: { begin: ({ store }) => store?.handOver() },
  kill: { begin: ({ server }) => server.kill(), end: ({ server }) => server.start() },
  hang: { begin: (leader) => signal(leader, 'SIGSTOP'), end: async (leader) => signal(leader, 'SIGCONT') },
};

/** Delay between two orders from one client. */
const PAUSE_MS = 5;
/** Time for the members to establish their connections before the next leader change. */
const SETTLE_MS = 2_500;

/**
 * Triggers `change` `times` times on three members whose order books run in this process, with one REST client per
 * member. Resolves to the longest time without any acknowledged order during each change, in milliseconds.
 */
export async function silencesAt(change: LeaderChange, times: number): Promise<number[]> {
  const { members } = await startPods(3);
  let orders = 0;
  let answers = 0;
  let lastMs = 0;
  let longestMs = 0;
  let isOver = false;
  const clients = repeatInLanes(
    members.length,
    () => !isOver,
    async (lane) => {
      if (/^\d+$/.test((await place(members[lane] as Member, `order-${orders++}`)) ?? '')) {
        longestMs = Math.max(longestMs, performance.now() - lastMs);
        lastMs = performance.now();
        answers++;
      }
      await pause(PAUSE_MS);
    },
  );
  const silences: number[] = [];
  while (silences.length < times) {
    await pause(SETTLE_MS);
    const leader = leaderAmong(members);
    longestMs = 0;
    await change.begin(leader);
    await until('another member becomes the leader', () =>
      members.some((one) => one !== leader && one.book.store.member?.leads),
    );
    const before = answers;
    await until('orders are acknowledged again', () => answers > before + members.length);
    silences.push(longestMs);
    await change.end?.(leader);
  }
  isOver = true;
  await clients;
  await Promise.all(members.map((member) => member.stop()));
  return silences;
}
