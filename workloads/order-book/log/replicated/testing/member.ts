import { MAX_VOTERS } from '@sluice/contract';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { type LogServer, type LogServerOptions, startLog } from '../../../../../test-harness/servers/replicated-log.ts';
import { ReplicatedLog } from '../replicated-log.ts';
import { Notebook } from './notebook.ts';
import { until } from './until.ts';

/** Sidecar flags that prevent a leadership transfer when the test process is blocked for a few seconds. */
export const SLOW_BOOK_FLAGS = ['--book-timeout', '5s'];

/** A test member: a Raft sidecar process and the replica connected to it. */
export class Member {
  readonly server: LogServer;
  readonly notebook: Notebook;
  readonly log: ReplicatedLog;

  constructor(server: LogServer) {
    this.server = server;
    this.notebook = new Notebook();
    const log = createLogger('book', process.env.SLUICE_TEST_LOG ?? 'silent');
    this.log = new ReplicatedLog({ clock: systemClock, log, path: server.socket, replica: this.notebook });
  }

  /** Returns the member ID, which is tied to the member's volume. */
  async id(): Promise<string> {
    const status = await until('the log answers', () => this.log.ask({ do: 'status' }).catch(() => undefined));
    return status.member;
  }

  /** Proposes `text` as a batch. Resolves when it is committed and applied to this member's test replica. */
  write(text: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const payload = Buffer.from(text);
      const committed = (): void => {
        this.notebook.texts.push(text);
        resolve();
      };
      this.log.propose({ count: 1, payload, committed, rejected: reject });
    });
  }

  async stop(): Promise<void> {
    await this.log.close();
    await this.server.stop();
  }
}

/**
 * Starts a three-member cluster whose first member is the initial leader. `firstOptions` are additional options for
 * that member.
 */
export async function startMembers(
  options: Partial<LogServerOptions> = {},
  firstOptions: Partial<LogServerOptions> = {},
): Promise<[Member, Member, Member]> {
  const start = (own: LogServerOptions) => startLog({ ...own, flags: [...SLOW_BOOK_FLAGS, ...(own.flags ?? [])] });
  const servers = await Promise.all([
    start({ name: 'book-0', ...options, ...firstOptions }),
    start({ name: 'book-1', ...options }),
    start({ name: 'book-2', ...options }),
  ]);
  const [first, second, third] = servers.map((server) => new Member(server));
  if (first === undefined || second === undefined || third === undefined) throw new Error('expected three members');
  await first.id();
  await first.log.ask({ do: 'bootstrap' });
  await until('the first leads', () => first.notebook.isLeading);
  await join(first, second);
  await join(first, third);
  await untilAllVote([first.log, second.log, third.log]);
  return [first, second, third];
}

/**
 * Waits until every member knows that all of them are voters. A promotion commits without the slowest member, which
 * would deny the new voter its vote if the leader failed at that point.
 */
export async function untilAllVote(logs: readonly (ReplicatedLog | undefined)[]): Promise<void> {
  const voters = Math.min(MAX_VOTERS, logs.length);
  await until('every member knows all voters', async () => {
    const statuses = await Promise.all(logs.map((log) => log?.ask({ do: 'status' })));
    return statuses.every((status) => status?.members?.filter(({ votes }) => votes).length === voters);
  });
}

/** Adds `member` to the cluster, waits for it to catch up, and promotes it to a voter. */
export async function join(leader: Member, member: Member): Promise<void> {
  const id = await member.id();
  await leader.log.ask({ do: 'add', member: id, address: member.server.address });
  await until(`${id} has the log`, async () => {
    const [ahead, behind] = await Promise.all([leader, member].map(({ log }) => log.ask({ do: 'status' })));
    // A leader steps down if it promotes a member whose first response is still on its way.
    const hasResponded = ahead?.members?.some((one) => one.member === id && one.lag === 0) === true;
    return hasResponded && behind !== undefined && behind.committed >= ahead.committed;
  });
  await leader.log.ask({ do: 'promote', member: id });
}

/** Waits for a leader. On timeout, the error reports any members that exited, because the quorum may have been lost. */
export async function leaderOf(members: readonly Member[]): Promise<Member> {
  try {
    return await until('a member leads', () => members.find(({ notebook }) => notebook.isLeading));
  } catch (error) {
    const ends = await Promise.all(members.map(({ server }) => server.ended()));
    throw new Error([(error as Error).message, ...ends.filter((end) => end !== undefined)].join('\n'));
  }
}
