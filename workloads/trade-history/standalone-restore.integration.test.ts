import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '@sluice/runtime/clock';
import { expect, test } from 'vitest';
import { attempt, run } from '../../hack/local/cluster/command.ts';
import { freePorts } from '../../test-harness/control-plane/free-ports.ts';
import { root } from '../../test-harness/docs/blocks.ts';
import { programPath } from '../../test-harness/programs.ts';
import { startPostgres } from '../../test-harness/servers/postgres.ts';
import { startRedis } from '../../test-harness/servers/redis.ts';

const patience = { limitMs: 60_000, everyMs: 200 };
const SYMBOLS = {
  balances: {
    assets: [
      { name: 'BTC', decimals: 8 },
      { name: 'EUR', decimals: 2 },
    ],
    feeAccount: 'fees',
  },
  symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
};

test('Cancel a bid for 800, withdraw all 1,000, restore a standalone book to before that, rewind and resend', async () => {
  await using cleanUp = new AsyncDisposableStack();
  const cwd = mkdtempSync(join(tmpdir(), 'sluice-restore-'));
  cleanUp.defer(() => rmSync(cwd, { recursive: true }));
  writeFileSync(join(cwd, 'symbols.json'), JSON.stringify(SYMBOLS));
  const postgres = cleanUp.adopt(await startPostgres(), (server) => server.stop());
  const redis = cleanUp.adopt(await startRedis(), (server) => server.stop());
  const [port, historyPort] = await freePorts(2);
  const url = `http://127.0.0.1:${port}`;
  const database = `--database=${postgres.url}/postgres?user=sluice`;
  const adminSocket = `--admin-socket=${join(cwd, 'admin.sock')}`;

  /** Starts a program, and returns a function that stops it. */
  function start(program: Parameters<typeof programPath>[0], ...args: string[]): () => Promise<void> {
    const child = spawn(process.execPath, [programPath(program), ...args], { cwd, stdio: 'ignore' });
    const exited = once(child, 'exit');
    const stop = async (): Promise<void> => {
      child.kill();
      await exited;
    };
    cleanUp.defer(stop);
    return stop;
  }
  async function startBookAndIngest(data: string): Promise<() => Promise<unknown>> {
    const subject = `events-${data}`;
    const stopBook = start(
      'order-book',
      ...['--symbols=symbols.json', `--data=${data}`, `--port=${port}`, adminSocket, '--backup-target=backups'],
      ...[`--publish=${redis.url}`, `--publish-subject=trades-${data}`, `--publish-events-subject=${subject}`],
      `--history-url=http://127.0.0.1:${historyPort}`,
    );
    const stopIngest = start(
      'trade-history',
      'ingest',
      database,
      `--stream=${redis.url}`,
      `--events-subject=${subject}`,
    );
    await eventually('the book serves', patience, async () => (await fetch(`${url}/v1/symbols`)).ok);
    return () => Promise.all([stopBook(), stopIngest()]);
  }
  async function request(account: string, method: string, path: string, body?: object) {
    const headers = { 'sluice-account': account, ...(body && { 'content-type': 'application/json' }) };
    const response = await fetch(`${url}${path}`, { method, headers, body: body ? JSON.stringify(body) : null });
    return { sequence: response.headers.get('sluice-sequence'), body: JSON.parse(await response.text()) };
  }
  const admin = (method: string, path: string, body: object) =>
    run('curl', [
      '-sS',
      '--fail-with-body',
      '--unix-socket',
      join(cwd, 'admin.sock'),
      '-X',
      method,
      '--json',
      JSON.stringify(body),
      `http://localhost${path}`,
    ]);
  const transfer = (type: string, account: string, amount: string, asset: string) =>
    admin('POST', '/v1/transfers', { id: `${type}-${account}`, type, account, amount, asset });
  const order = (account: string, side: string) =>
    request(account, 'POST', '/v1/orders', { symbol: 'BTC-EUR', side, price: '800.00', quantity: '1' });
  const history = (...args: string[]) => attempt(process.execPath, [programPath('trade-history'), ...args, database]);

  start('trade-history', 'serve', database, '--allow-anonymous', `--port=${historyPort}`);
  const stopOriginal = await startBookAndIngest('original');
  await transfer('deposit', 'alice', '1000', 'EUR');
  await transfer('deposit', 'bob', '1', 'BTC');
  const backups = (...args: string[]) =>
    run(
      process.execPath,
      [
        join(root, 'bin/sluice-orderbook.js'),
        'backups',
        ...args,
        '--target=backups',
        '--namespace=standalone',
        '--book=book',
      ],
      { cwd },
    );
  await eventually('the first snapshot exists', patience, async () =>
    (await backups('list', '--json')).includes('fromSequence'),
  );
  const bid = await order('alice', 'buy');
  await request('alice', 'DELETE', `/v1/orders/${bid.body.id}`);
  await transfer('withdrawal', 'alice', '1000', 'EUR');
  expect(await history('reconcile', adminSocket)).toMatchObject({ code: 0 });
  await stopOriginal();

  const output = await backups('restore', `--to-sequence=${bid.sequence}`, '--data=restored');
  await startBookAndIngest('restored');
  expect(await history('rewind', `--to-sequence=${bid.sequence}`)).toMatchObject({ code: 0 });
  const resend = await history('reconcile', '--resend', adminSocket);

  expect((await order('bob', 'sell')).body).toMatchObject({ status: 'open' });
  expect(resend).toMatchObject({ code: 0, stdout: expect.stringContaining('Sent again: withdrawal withdrawal-alice') });
  expect((await request('alice', 'GET', `/v1/orders/${bid.body.id}`)).body).toMatchObject({ status: 'cancelled' });
  expect((await order('alice', 'buy')).body).toMatchObject({ code: 'SLUICE_ACCOUNT_BLOCKED' });

  expect(output).toMatch(/will be blocked: alice\. .* \{"on":false\} to PUT \/v1\/accounts\/<account>\/kill-switch/);
  await admin('PUT', '/v1/accounts/alice/kill-switch', { on: false });
  expect((await order('alice', 'buy')).body).toMatchObject({ code: 'SLUICE_INSUFFICIENT_FUNDS' });
  expect(await history('reconcile', adminSocket)).toMatchObject({ code: 0 });
});
