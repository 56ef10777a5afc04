import { readFile } from 'node:fs/promises';
import type { OrderBook } from '@sluice/api';
import { variables } from '@sluice/contract';
import type { Pod } from '@sluice/runtime';
import { messageOf, UsageError } from '../plugin/errors.ts';
import { rejectStalled } from '../plugin/readiness.ts';
import type { Session } from '../plugin/session.ts';
import { waitFor } from '../plugin/wait.ts';
import { readLiveBook, rejectHibernated } from './live-book.ts';
import { BOOK_CONTAINER, runInMember, SEND_REQUESTS } from './member-scripts.ts';

export interface AdminFlags {
  readonly tokenFile?: string;
  readonly timeout: number;
}

/** A request to the administrative API of an order book. */
export interface LeaderRequest {
  /** Defaults to PUT. */
  readonly method?: 'GET' | 'POST' | 'DELETE';
  readonly path: string;
  readonly body?: object;
  /** What the user should do if the outcome is unknown. By default, the command is safe to repeat. */
  readonly advice?: string;
  /** Set if a second attempt could have a second effect. The request is then not resent after a lost response. */
  readonly isUnrepeatable?: true;
  /** The error code with which the order book rejects a second attempt if the first one succeeded. */
  readonly repeatedCode?: string;
}

export interface LeaderResponse<Body> {
  readonly status: number;
  readonly body: Body;
}

interface Problem {
  readonly code?: string;
  readonly detail?: string;
}

const NO_EFFECT_CODES = ['SLUICE_NOT_LEADER', 'SLUICE_STOPPING', 'SLUICE_OVERLOADED', 'SLUICE_DISK_FULL'];

/** Sends one request as `sendToLeader` does, and resolves to the response. */
export async function callLeader<Body>(
  session: Session,
  reference: string,
  flags: AdminFlags,
  request: LeaderRequest,
): Promise<LeaderResponse<Body>> {
  const { promise, resolve } = Promise.withResolvers<LeaderResponse<Body>>();
  await sendToLeader(session, reference, flags, [request], resolve);
  return promise;
}

/** Sends the requests to the leader in order, and throws if it rejects one. After a failover, it continues on the new leader. */
export async function sendToLeader<Body>(
  session: Session,
  reference: string,
  { tokenFile, timeout: timeoutSeconds }: AdminFlags,
  planned: readonly LeaderRequest[],
  onSuccess: (response: LeaderResponse<Body>, index: number) => void,
): Promise<void> {
  const token = tokenFile === undefined ? undefined : await readToken(tokenFile);
  let next = 0;
  let inDoubt: LeaderRequest | undefined;
  await waitFor(session, 'the leader to confirm the request', timeoutSeconds, async () => {
    if (inDoubt?.isUnrepeatable) throw new Error(`the leader did not confirm the request. ${inDoubt.advice}`);
    const { book, leader } = await readLiveBook(session, reference);
    rejectHibernated(book);
    if (leader?.pod === undefined || !leader.isReady) {
      rejectStalled(book);
      return { waiting: 'there is no ready leader' };
    }
    checkAccess(book, leader.pod, token !== undefined);
    const input = JSON.stringify({ token, requests: planned.slice(next) });
    const run = { pod: leader.name, script: SEND_REQUESTS, input, timeoutSeconds, advice: planned[next]?.advice };
    for (const line of (await runInMember(session, run)).split('\n').filter(Boolean)) {
      const response = JSON.parse(line) as LeaderResponse<Body & Problem>;
      const { code = '', detail } = response.body;
      if (response.status === 503) {
        if (!NO_EFFECT_CODES.includes(code)) inDoubt = planned[next];
        return { waiting: `${leader.name}: ${detail}` };
      }
      const wasDone = inDoubt === planned[next] && inDoubt?.repeatedCode === code;
      if (response.status >= 300 && !wasDone)
        throw new Error(`${leader.name} rejected the request (${code}): ${detail}`);
      onSuccess(response, next++);
    }
    if (next === planned.length) return { done: true };
    inDoubt = planned[next];
    return { waiting: `the connection to ${leader.name} was interrupted` };
  });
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

async function readToken(path: string): Promise<string> {
  const text = await readFile(path, 'utf8').catch((error: unknown) => {
    throw new UsageError(`cannot read --token-file: ${messageOf(error)}`);
  });
  if (/^[\w-]+\.[\w-]+\.[\w-]+$/.test(text.trim())) return text.trim();
  throw new UsageError(`${path} must contain one JSON Web Token and nothing else`);
}
