import { randomBytes } from 'node:crypto';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TradingSettings } from '@sluice/api/internal/units';
import { eventually } from '@sluice/runtime/clock';
import { freePorts } from '../../../../../test-harness/control-plane/free-ports.ts';
import { startNats } from '../../../../../test-harness/servers/nats.ts';
import { startPostgres } from '../../../../../test-harness/servers/postgres.ts';
import { type BrokerServer, startBroker } from '../../../../../test-harness/servers/server.ts';
import { auth, bearer } from '../../../../order-book/api/rest/testing/tokens.ts';
import { startMembers } from '../../../../order-book/log/replicated/testing/member.ts';
import { MemberKeys } from '../../../../order-book/members/keys.ts';
import { hostOf } from '../../../../order-book/members/testing/pods.ts';
import { startHistory } from '../../drill/environment.ts';
import { Service } from './service.ts';

export const patience = { limitMs: 300_000, everyMs: 100 } as const;

const settings: TradingSettings & { auth: typeof auth } = {
  symbols: [{ name: 'BTC-EUR', tickSize: '1', lotSize: '0.00000001', fees: { maker: '0.075%', taker: '0.21%' } }],
  balances: { assets: ['BTC', 'EUR'].map((name) => ({ name, decimals: 8 })) },
  auth,
};

export interface Member {
  readonly book: BrokerServer;
  readonly sidecar: BrokerServer;
}

/** A secured order book of three member processes with balances, fees, API keys and a trade history. */
export interface Venue {
  readonly folder: string;
  readonly members: readonly Member[];
  /** The one address of the order book, which only the bot uses. */
  readonly service: Service;
}

export async function startVenue(cleanUp: AsyncDisposableStack, balances = settings.balances): Promise<Venue> {
  const keep = <T extends { stop(): Promise<void> }>(part: T): T => cleanUp.adopt(part, () => part.stop());
  const folder = cleanUp.use(mkdtempDisposableSync(join(tmpdir(), 'sluice-venue-'))).path;
  const write = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const [port = 0, peerPort = 0, servicePort = 0] = await freePorts(3);
  const [nats] = (await startNats()).map(keep);
  const database = `--database=${keep(await startPostgres()).url}/postgres?user=sluice`;
  const ingestFlags = [database, `--stream=${nats?.url}`, '--events-subject=events'];
  keep(await startHistory('ingest', () => [...ingestFlags, '--admin-port']));
  const serveFlags = [
    `--auth-file=${write('auth.json', JSON.stringify(auth))}`,
    `--book-url=http://127.0.0.1:${servicePort}`,
  ];
  const history = keep(await startHistory('serve', () => [database, ...serveFlags, '--public-market-data', '--port']));

  // The members share one peer key, so that they trust each other without Leases.
  new MemberKeys(join(folder, 'keys'), 'book');
  const command = [
    ...[process.execPath, join(import.meta.dirname, 'member-program.ts')],
    ...[`--port=${port}`, `--peer-port=${peerPort}`, `--keys=${join(folder, 'keys')}`],
    `--symbols=${write('book.json', JSON.stringify({ ...settings, balances }))}`,
    ...[`--api-key-secret=${write('root-secret', randomBytes(32).toString('hex'))}`, '--public-market-data'],
    ...[`--publish=${nats?.url}`, '--publish-events-subject=events', `--history-url=${history.url}`],
  ];
  const sidecars = await startMembers({ segmentMiB: 4 });
  for (const { server } of sidecars) keep(server);
  await Promise.all(sidecars.map(({ log }) => log.close()));
  const members = await Promise.all(
    sidecars.map(async ({ server: sidecar }, ordinal) => {
      const host = hostOf(`book-${ordinal}`);
      const book = await startBroker({
        ...{ name: 'member', scheme: 'http', host, port },
        command: async () => [...command, `--host=${host}`, `--log-socket=${sidecar.socket}`],
        ready: () => fetch(`http://${host}:${port}`, { method: 'HEAD' }).then(Boolean, () => false),
      });
      return { book: keep(book), sidecar };
    }),
  );
  const service = keep(new Service((await leaderOf(members)).book.url, join(folder, 'service'), servicePort));
  return { folder, members, service };
}

/** Calls the native API with a token. The account `admin` has the admin scope. Rejects unless the request succeeds. */
export async function call<Body>(url: string, account: string, request: string, body?: object): Promise<Body> {
  const [method = '', path] = request.split(' ');
  const token = bearer({ sub: account, ...(account === 'admin' && { scope: 'order-book.admin' }) });
  const response = await fetch(`${url}${path}`, {
    method,
    headers: { ...token, ...(body && { 'content-type': 'application/json' }) },
    body: body === undefined ? null : JSON.stringify(body),
  });
  if (!response.ok) throw new Error(`${request}: ${await response.text()}`);
  return (await response.json()) as Body;
}

export function leaderOf(members: readonly Member[]): Promise<Member> {
  return eventually('a member is the leader', patience, async () => {
    for (const member of members) {
      const status = await call<{ member: { leads: boolean }; sequence: string }>(
        member.book.url,
        'admin',
        'GET /v1/status',
      );
      if (status.member.leads && status.sequence !== '0') return member;
    }
    return undefined;
  });
}

/** Funds an account and returns a new HMAC key for it. */
export async function openAccount(
  { service }: Venue,
  account: string,
  deposits: Record<string, string>,
): Promise<{ id: string; secret: string }> {
  for (const [asset, amount] of Object.entries(deposits)) {
    const deposit = { id: `${account}-${asset}`, type: 'deposit', account, asset, amount };
    await call(service.target, 'admin', 'POST /v1/transfers', deposit);
  }
  return call(service.target, 'admin', 'POST /v1/api-keys', { account });
}
