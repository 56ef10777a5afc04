import { randomUUID } from 'node:crypto';
import { OrderBook } from '@sluice/api';
import { formatTable } from '@sluice/kit/terminal-text';
import type { ViewFlags } from '../plugin/flags.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { showView } from '../plugin/view.ts';
import { type AdminFlags, callLeader } from './leader-requests.ts';

interface Balance {
  readonly asset: string;
  readonly available: string;
  readonly held: string;
}

export interface Transfer {
  readonly type: 'deposit' | 'withdrawal';
  readonly account: string;
  readonly asset: string;
  readonly amount: string;
}

export interface TransferFlags extends AdminFlags, ViewFlags {
  readonly id?: string;
  readonly createdTime?: string;
  readonly final?: boolean;
}

export async function transfer(
  session: Session,
  book: string,
  wanted: Transfer,
  flags: TransferFlags,
): Promise<number> {
  await requireBalances(session, book);
  const { id = datedId(session.clock.now()), createdTime = timeOf(id), final = true } = flags;
  const advice = `To retry without a second ${wanted.type}, add --id ${id}`;
  // Printed before the request, because the command may be interrupted at any point after it.
  if (flags.id === undefined) session.progress(advice);
  const request = {
    method: 'POST',
    path: '/v1/transfers',
    body: { id, ...wanted, createdTime, final },
    advice,
  } as const;
  const { status, body } = await callLeader<{ balance: Balance }>(session, book, flags, request);
  const { type, amount, asset, account } = wanted;
  const outcome = status === 201 ? 'is complete' : 'was already complete';
  const text = `The ${type} ${id} of ${amount} ${asset} ${outcome}. Account ${account} has ${body.balance.available} ${asset} available.`;
  return showView(session, flags, async () => ({ data: body, text }));
}

/** Returns a version 7 UUID. */
function datedId(nowMs: number): string {
  const time = nowMs.toString(16).padStart(12, '0');
  return `${time.slice(0, 8)}-${time.slice(8)}-7${randomUUID().slice(15)}`;
}

/** Returns the time in a version 7 UUID, or undefined for any other ID. */
function timeOf(id: string): string | undefined {
  const [, high, low] = /^([\da-f]{8})-([\da-f]{4})-7[\da-f]{3}-[\da-f]{4}-[\da-f]{12}$/.exec(id) ?? [];
  return high === undefined ? undefined : new Date(Number.parseInt(high + low, 16)).toISOString();
}

/** Shows the balances of `account`, or without one, the total of each asset. */
export async function showBalances(
  session: Session,
  book: string,
  account: string | undefined,
  flags: AdminFlags & ViewFlags,
): Promise<number> {
  await requireBalances(session, book);
  const get = async <Body>(path: string): Promise<Body> =>
    (await callLeader<Body>(session, book, flags, { method: 'GET', path })).body;
  return showView(session, flags, async () => {
    if (account === undefined) {
      const data = await get<{ assets: { name: string; total: string }[] }>('/v1/assets');
      const rows = data.assets.map(({ name, total }) => [name, total]);
      return { data, text: formatTable(['ASSET', 'TOTAL'], rows) };
    }
    const data = await get<{ balances: Balance[] }>(`/v1/accounts/${encodeURIComponent(account)}/balances`);
    const rows = data.balances.map(({ asset, available, held }) => [asset, available, held]);
    return { data, text: formatTable(['ASSET', 'AVAILABLE', 'HELD'], rows) };
  });
}

export async function listAccounts(session: Session, book: string, flags: AdminFlags & ViewFlags): Promise<number> {
  await requireBalances(session, book);
  return showView(session, flags, async () => {
    const request = { method: 'GET', path: '/v1/accounts' } as const;
    const { body } = await callLeader<{ accounts: { account: string; balances: Balance[] }[] }>(
      session,
      book,
      flags,
      request,
    );
    const rows = body.accounts.flatMap(({ account, balances }) => {
      if (balances.length === 0) return [[account, '-', '0', '0']];
      return balances.map(({ asset, available, held }) => [account, asset, available, held]);
    });
    return { data: body, text: formatTable(['ACCOUNT', 'ASSET', 'AVAILABLE', 'HELD'], rows) };
  });
}

async function requireBalances(session: Session, reference: string): Promise<void> {
  const { metadata, spec } = await getNamed(session, OrderBook, reference);
  if (spec.balances === undefined) throw new Error(`OrderBook ${metadata.name} keeps no balances. Set spec.balances`);
}
