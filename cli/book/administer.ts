import { readFile } from 'node:fs/promises';
import { OrderBook } from '@sluice/api';
import { variables } from '@sluice/contract';
import type { Pod } from '@sluice/runtime';
import { messageOf, UsageError } from '../plugin/errors.ts';
import { rejectStalled } from '../plugin/readiness.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { waitFor } from '../plugin/wait.ts';
import type { AdminRequest } from './admin-requests.ts';
import { readLiveBook, rejectHibernated } from './live-book.ts';
import { BOOK_CONTAINER, runInMember, SEND_REQUESTS } from './member-scripts.ts';

export interface AdminFlags {
  readonly tokenFile?: string;
  readonly timeout: number;
}

interface AdminResponse {
  readonly status: number;
  readonly body: {
    readonly code?: string;
    readonly detail?: string;
    readonly trades?: readonly unknown[];
    readonly omittedTrades?: number;
  };
}

/** Throws unless the leader accepts the available credential: a token, or else access to its admin socket. */
function checkAccess({ metadata: { name }, spec }: OrderBook, leader: Pod, hasToken: boolean): void {
  const container = leader.spec?.containers.find((one) => one.name === BOOK_CONTAINER);
  if (container?.env?.some((one) => one.name === variables.adminSocket)) {
    if (hasToken) throw new UsageError(`OrderBook ${name} does not use tokens. Omit --token-file`);
    return;
  }
  if (hasToken) return;
  if (spec.auth?.jwt !== undefined) {
    throw new UsageError(`OrderBook ${name} requires a token with the scope order-book.admin. Set --token-file`);
  }
  throw new Error(
    `pod ${leader.metadata.name} has no admin socket. With spec.auth.allowAnonymous, it gets one at the next change of its version or limits`,
  );
}

/** Sends the planned requests to the leader and prints each effect. After a failover, it continues on the new leader. */
export async function administer(
  session: Session,
  reference: string,
  { tokenFile, timeout: timeoutSeconds }: AdminFlags,
  plan: (book: OrderBook) => AdminRequest[],
): Promise<void> {
  const requests = plan(await getNamed(session, OrderBook, reference));
  const token = tokenFile === undefined ? undefined : await readToken(tokenFile);
  await waitFor(session, { what: 'the leader to confirm the request', timeoutSeconds }, async () => {
    const { book, leader } = await readLiveBook(session, reference);
    rejectHibernated(book);
    if (leader?.pod === undefined || !leader.isReady) {
      rejectStalled(book);
      return { waiting: 'there is no ready leader' };
    }
    checkAccess(book, leader.pod, token !== undefined);
    const input = JSON.stringify({ token, requests });
    const output = await runInMember(session, { pod: leader.name, script: SEND_REQUESTS, input, timeoutSeconds });
    for (const line of output.split('\n').filter(Boolean)) {
      const { status, body } = JSON.parse(line) as AdminResponse;
      if (status === 503) return { waiting: `${leader.name}: ${body.detail}` };
      if (status !== 200) throw new Error(`${leader.name} rejected the request (${body.code}): ${body.detail}`);
      const trades = (body.trades?.length ?? 0) + (body.omittedTrades ?? 0);
      session.print(`${requests.shift()?.effect}${trades > 0 ? ` Auction trades: ${trades}.` : ''}`);
    }
    return requests.length === 0 ? { done: true } : { waiting: `the connection to ${leader.name} was interrupted` };
  });
}

async function readToken(path: string): Promise<string> {
  const text = await readFile(path, 'utf8').catch((error: unknown) => {
    throw new UsageError(`cannot read --token-file: ${messageOf(error)}`);
  });
  if (/^[\w-]+\.[\w-]+\.[\w-]+$/.test(text.trim())) return text.trim();
  throw new UsageError(`${path} must contain one JSON Web Token and nothing else`);
}
