import { join } from 'node:path';
import { seededRandom } from '@sluice/runtime/testing';
import { run } from '../../hack/local/cluster/command.ts';
import { postgresProgram, startPostgres } from '../../test-harness/servers/postgres.ts';
import { Exchange } from '../../workloads/order-book/exchange/exchange.ts';
import { listing, place } from '../../workloads/order-book/exchange/testing/command-flow.ts';
import { EventRig } from '../../workloads/order-book/publishing/events/testing/event-rig.ts';
import { startHistory } from '../../workloads/trade-history/testing/drill/environment.ts';
import type { Samples } from '../figures/catalog.ts';
import { cpuSeconds } from '../order-book/one-core.ts';
import { compare, keep, natsServer } from './compare.ts';

const COMMANDS = 300_000;
const ACCOUNTS = 100;
const TABLES = ['trades', 'fills', 'orders'];
/** Node flags for the ingest process, such as --cpu-prof. */
const nodeFlags = (process.env.INGEST_FLAGS ?? '').split(' ').filter((flag) => flag !== '');

/** Compares catching up on a stream with a COPY of the resulting rows into the same tables, with the same indexes. */
export async function measureIngest(cleanUp: AsyncDisposableStack, rounds: number): Promise<Samples> {
  const [nats, postgres] = [await natsServer(cleanUp), keep(cleanUp, await startPostgres())];
  const url = `${postgres.url}/postgres?user=sluice`;
  const sql = (...statements: string[]): Promise<string> =>
    run(postgresProgram('psql'), [url, '-Atq', '-vON_ERROR_STOP=1', ...statements.map((one) => `--command=${one}`)]);
  const last = await publishOrders(nats.url);
  return compare('Commands per second, with a bare COPY and with ingest', rounds, async () => {
    await sql('DROP SCHEMA IF EXISTS trade_history CASCADE', 'CHECKPOINT');
    const flags = [`--database=${url}`, `--stream=${nats.url}`, '--events-subject=events', '--admin-port'];
    const ingest = await startHistory('ingest', () => flags, nodeFlags);
    const [startMs, startCpu] = [performance.now(), cpuSeconds(ingest.pid)];
    await sql(
      `DO $$ BEGIN WHILE (SELECT coalesce(last_command, 0) < ${last} FROM trade_history.state) LOOP PERFORM pg_sleep(0.02); COMMIT; END LOOP; END $$`,
    );
    const [ingestMs, cpu] = [performance.now() - startMs, cpuSeconds(ingest.pid) - startCpu];
    await ingest.stop();
    const bytes = await sql(
      "SELECT sum(pg_relation_size(oid)) FROM pg_class WHERE relnamespace = 'trade_history'::regnamespace",
    );
    console.error(
      `${Math.round(COMMANDS / cpu)} commands per CPU second of ingest, ${Math.round(Number(bytes) / COMMANDS)} bytes per command`,
    );
    const fileOf = (table: string): string => join(postgres.directory, table);
    await sql(
      ...TABLES.map((table) => `COPY (SELECT * FROM trade_history.${table} ORDER BY id) TO '${fileOf(table)}'`),
    );
    await sql(`TRUNCATE ${TABLES.map((table) => `trade_history.${table}`)}`, 'CHECKPOINT');
    const copyStartMs = performance.now();
    await sql(...TABLES.map((table) => `COPY trade_history.${table} FROM '${fileOf(table)}'`));
    return [(1_000 * COMMANDS) / (performance.now() - copyStartMs), (1_000 * COMMANDS) / ingestMs];
  });
}

/** Publishes 60% limit orders, 30% cancellations and 10% orders that trade. Resolves to the last sequence number. */
async function publishOrders(url: string): Promise<number> {
  const [exchange, random, startMs] = [new Exchange(), seededRandom(1), Date.now() - COMMANDS];
  const rig = new EventRig(exchange);
  const below = (limit: number): number => Math.floor(random() * limit);
  const resting: { account: string; orderId: number }[] = [];
  for (const command of listing) exchange.apply(command, 1);
  for (let count = 0; count < COMMANDS; count++) {
    const [kind, side, account, timeMs] = [below(10), below(2) as 0 | 1, `trader-${below(ACCOUNTS)}`, startMs + count];
    const [cancelled] = kind < 3 ? resting.splice(-1 - below(100), 1) : [];
    const price = 10_000 + (side === 0 ? -1 : 1) * (kind === 9 ? -50 : 1 + below(50));
    const order = place({ account, timeMs, side, price, quantity: 1 + below(20), clientOrderId: `order-${count}` });
    exchange.apply(cancelled === undefined ? order : { kind: 'cancel', timeMs, ...cancelled }, 1);
    if (cancelled === undefined && kind < 9) resting.push({ account, orderId: exchange.sequence });
  }
  await rig.publish({ url, subject: 'events', maxBytes: 1e9 }).finally(() => rig.remove());
  return exchange.sequence;
}
