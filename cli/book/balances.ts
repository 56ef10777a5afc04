import { randomUUID } from 'node:crypto';
import { OrderBook } from '@sluice/api';
import type { ViewFlags } from '../plugin/flags.ts';
import { formatTable } from '../plugin/output.ts';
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
  const { id = randomUUID(), createdTime, final } = flags;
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
