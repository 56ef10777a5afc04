import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '@sluice/runtime/clock';
import { imageSources } from '../../hack/build/images/sources.ts';
import { auth } from '../../workloads/order-book/api/rest/testing/tokens.ts';
import { Member } from '../../workloads/order-book/log/replicated/testing/member.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { type LogServer, startLog } from '../servers/replicated-log.ts';
import type { BrokerServer } from '../servers/server.ts';
import type { BackupProgramSettings, BackupProgress } from './backup-program.ts';
import { BookLoad } from './book-load.ts';
import type { BookProgramSettings, StartedBook } from './book-program.ts';
import { type Override, writeBundle } from './bundles.ts';
import { nextResponse, request } from './requests.ts';
import { type Scenario, type ScenarioContext, startProgram } from './scenario.ts';

/**
 * Reduced limits for the order book's caches. Ten rounds fill them, so they cannot grow after the baseline measurement.
 */
const SMALL_CACHES: readonly Override[] = [
  { file: 'workloads/order-book/service/configuration.ts', constant: 'CLOSED_ORDERS_KEPT', value: 100 },
  { file: 'workloads/order-book/exchange/market.ts', constant: 'TRADES_KEPT', value: 100 },
  { file: 'libraries/kit/auth/token-cache.ts', constant: 'MAX_CACHED_TOKENS', value: 10 },
];
const ROUNDS_PER_BACKUP = 25;
const WAIT_LIMITS = { limitMs: 120_000, everyMs: 100 };

/**
 * A leak check scenario: an order book that publishes to a real broker, with WebSocket subscribers and an encrypted,
 * verified backup.
 */
export async function startBookScenario(
  context: ScenarioContext,
  startBroker: () => Promise<BrokerServer>,
): Promise<Scenario> {
  const { folder, defer } = context;
  const broker = await startBroker();
  defer(() => broker.stop());
  const log = await startLog({ name: 'spot-0', segmentMiB: 4 });
  defer(() => log.stop());
  await bootstrap(log);
  const [peerPort = 0] = await freePorts(1);

  const threads = imageSources['order-book'].threads?.filter((entry) => entry.endsWith('-thread.ts')) ?? [];
  for (const entry of threads) await writeBundle(folder, entry);
  const bookBundle = await writeBundle(folder, 'test-harness/leak-check/book-program.ts', SMALL_CACHES);
  const directory = join(folder, 'data');
  const bookSettings: BookProgramSettings = { directory, logSocket: log.socket, peerPort, brokerUrl: broker.url, auth };
  const book = startProgram(context, [bookBundle, JSON.stringify(bookSettings)]);
  const started = await nextResponse<StartedBook>(book);

  const backupBundle = await writeBundle(folder, 'test-harness/leak-check/backup-program.ts');
  const backupSettings: BackupProgramSettings = { target: join(folder, 'backups'), peerPort, pin: started.pin };
  await mkdir(backupSettings.target);
  const backup = startProgram(context, [backupBundle, JSON.stringify(backupSettings)]);
  await nextResponse(backup);

  const load = await eventually('the book accepts clients', WAIT_LIMITS, () => BookLoad.connect(started));
  defer(() => load.close());
  return {
    processes: [
      { name: 'book', child: book, workers: ['publisher-thread'] },
      { name: 'backup', child: backup, workers: [] },
    ],
    work: async (rounds) => {
      for (let round = 1; round <= rounds; round++) {
        await load.round();
        if (round % ROUNDS_PER_BACKUP === 0 || round === rounds) await request(backup, 'advance');
      }
      await eventually('all trades are published, read and backed up', WAIT_LIMITS, async () => {
        load.checkReaders();
        const { sequence, publisher } = await load.status();
        const progress = await request<BackupProgress>(backup, 'progress');
        const isPublished = publisher.state === 'ok' && publisher.acknowledged === publisher.last;
        const isBackedUp = progress.state === 'ok' && progress.isVerified && progress.sequence >= Number(sequence);
        if (isPublished && isBackedUp) return true;
        throw new Error(JSON.stringify({ sequence, publisher, backup: progress }));
      });
    },
  };
}

/** Bootstraps the replicated log as a single-member Raft cluster. In a pod, the member agent does this. */
async function bootstrap(server: LogServer): Promise<void> {
  const member = new Member(server);
  await member.id();
  await member.log.ask({ do: 'bootstrap' });
  await member.log.close();
}
