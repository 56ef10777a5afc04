import { readFile } from 'node:fs/promises';
import { OrderBook } from '@sluice/api';
import { formatTable } from '@sluice/kit/terminal-text';
import { messageOf, UsageError } from '../plugin/errors.ts';
import type { ViewFlags } from '../plugin/flags.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { showView } from '../plugin/view.ts';
import { type AdminFlags, callLeader } from './leader-requests.ts';

interface ApiKey {
  readonly id: string;
  readonly account: string;
  readonly type: string;
  readonly readOnly: boolean;
  readonly description: string;
  readonly createdTime: string;
  /** False if the root secret has changed since the key was created. */
  readonly active: boolean;
  /** Only in the response that creates an HMAC key. */
  readonly secret?: string;
}

interface CreateFlags extends AdminFlags, ViewFlags {
  readonly publicKeyFile?: string;
  readonly readOnly?: boolean;
  readonly description?: string;
}

/** A whole key ID lets its holder read the account's stream. Its first half is enough to revoke it. */
const PUBLIC_DIGITS = 32;
const path = '/v1/api-keys';

export async function createKey(session: Session, book: string, account: string, flags: CreateFlags): Promise<number> {
  const { publicKeyFile, readOnly, description } = flags;
  const publicKey = publicKeyFile === undefined ? undefined : await readPublicKey(publicKeyFile);
  await requireApiKeys(session, book);
  const { body: key } = await callLeader<ApiKey>(session, book, flags, {
    method: 'POST',
    path,
    body: { account, publicKey, readOnly, description },
    isUnrepeatable: true,
    advice: 'The key may have been created. Check with list-keys, and revoke it before you create another',
  });
  if (key.secret !== undefined) session.progress('Store the secret now. It cannot be shown again.');
  const text = [`Key:    ${key.id}`, ...(key.secret === undefined ? [] : [`Secret: ${key.secret}`])].join('\n');
  return showView(session, flags, async () => ({ data: key, text }));
}

export async function listKeys(
  session: Session,
  book: string,
  flags: AdminFlags & ViewFlags & { readonly account?: string },
): Promise<number> {
  await requireApiKeys(session, book);
  const query = flags.account === undefined ? '' : `?${new URLSearchParams({ account: flags.account })}`;
  const { body } = await callLeader<{ keys: ApiKey[] }>(session, book, flags, { method: 'GET', path: path + query });
  const rows = body.keys.map(({ id, account, type, readOnly, active, createdTime, description }) => {
    const access = readOnly ? 'read' : 'trade';
    return [
      id.slice(0, PUBLIC_DIGITS),
      account,
      type,
      active ? access : 'inactive',
      createdTime,
      description || undefined,
    ];
  });
  const header = ['KEY', 'ACCOUNT', 'TYPE', 'ACCESS', 'CREATED', 'DESCRIPTION'];
  const text = rows.length === 0 ? 'No API keys found.' : formatTable(header, rows);
  return showView(session, flags, async () => ({ data: body, text }));
}

export async function revokeKey(session: Session, book: string, id: string, flags: AdminFlags): Promise<void> {
  await requireApiKeys(session, book);
  const request = { method: 'DELETE', path: `${path}/${encodeURIComponent(id)}` } as const;
  await callLeader(session, book, flags, { ...request, repeatedCode: 'SLUICE_API_KEY_NOT_FOUND' });
  session.print(`Key ${id.slice(0, PUBLIC_DIGITS)} is revoked. The account's open orders are not canceled.`);
}

async function requireApiKeys(session: Session, reference: string): Promise<void> {
  const { metadata, spec } = await getNamed(session, OrderBook, reference);
  if (spec.apiKeys === undefined) throw new Error(`OrderBook ${metadata.name} does not use API keys. Set spec.apiKeys`);
}

/** Rejects other content, so that a private key never leaves this machine. */
async function readPublicKey(file: string): Promise<string> {
  const text = await readFile(file, 'utf8').catch((error: unknown) => {
    throw new UsageError(`cannot read --public-key-file: ${messageOf(error)}`);
  });
  if (/^-----BEGIN PUBLIC KEY-----[\w+/=\s]+-----END PUBLIC KEY-----$/.test(text.trim())) return text;
  throw new UsageError(
    `${file} must contain one PEM public key and nothing else. Create it with: openssl pkey -pubout`,
  );
}
