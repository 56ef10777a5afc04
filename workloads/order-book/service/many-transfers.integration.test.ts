import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { eventually } from '@sluice/runtime/clock';
import { expect, onTestFinished, test } from 'vitest';
import type { LogServer } from '../../../test-harness/servers/replicated-log.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { SLOW_BOOK_FLAGS, startMembers } from '../log/replicated/testing/member.ts';
import type { WalletReport } from './testing/wallet-member.ts';

const TRANSFERS = 2_000_000;
/** The operator's default for a book with balances. In a container, V8 limits its heap to half of it. */
const LIMIT_MIB = 768;
const patience = { limitMs: 300_000, everyMs: 200 };

class Member {
  private readonly server: LogServer;
  private child: ChildProcess;

  constructor(server: LogServer) {
    this.server = server;
    this.child = this.startBook();
    onTestFinished(() => this.kill().then(() => server.stop()));
  }

  async deposit(count: number): Promise<WalletReport> {
    const exited = new AbortController();
    const abort = () => exited.abort();
    this.child.once('exit', abort).send(count);
    const [report] = await once(this.child, 'message', { signal: exited.signal });
    this.child.off('exit', abort);
    return report;
  }

  kill(): Promise<void> {
    this.child.kill('SIGKILL');
    return this.server.kill();
  }

  async start(): Promise<void> {
    await this.server.start();
    this.child = this.startBook();
  }

  private startBook(): ChildProcess {
    const { directory, socket } = this.server;
    const execArgv = [`--max-old-space-size=${LIMIT_MIB / 2}`];
    return fork(
      join(import.meta.dirname, 'testing/wallet-member.ts'),
      [join(directory, 'book'), socket, `${LIMIT_MIB}`],
      { execArgv },
    );
  }
}

const reportsOf = (members: readonly Member[]) => Promise.all(members.map((member) => member.deposit(0)));
const leaderOf = (members: readonly Member[]) =>
  eventually(
    'a member leads',
    patience,
    async () => members[(await reportsOf(members)).findIndex(({ leads }) => leads)],
  );

async function expectCreditedOnce(members: readonly Member[]) {
  const reports = await eventually('the members agree', patience, async () => {
    const all = await reportsOf(members);
    return new Set(all.map(({ sequence }) => sequence)).size === 1 && all;
  });
  console.log(`peak memory in MiB: ${reports.map(({ peakMiB }) => peakMiB)}`);
  for (const { balances, peakMiB } of reports) {
    expect(balances).toEqual(['20000.000000000000000000']);
    expect(peakMiB).toBeLessThan(LIMIT_MIB);
  }
}

test('after two million transfers, a restart and a failover, resending all of them changes no balance', {
  tags: LONG_TAG,
  timeout: 1_800_000,
}, async () => {
  const sidecars = await startMembers({ segmentMiB: 16, flags: SLOW_BOOK_FLAGS });
  await Promise.all(sidecars.map(({ log }) => log.close()));
  const members = sidecars.map(({ server }) => new Member(server));
  expect(await (await leaderOf(members)).deposit(TRANSFERS)).toMatchObject({ repeated: 0 });
  await expectCreditedOnce(members);

  await Promise.all(members.map((member) => member.kill()));
  await Promise.all(members.map((member) => member.start()));
  const leader = await leaderOf(members);
  await leader.kill();
  const survivors = members.filter((member) => member !== leader);
  expect(await (await leaderOf(survivors)).deposit(TRANSFERS)).toMatchObject({ repeated: TRANSFERS });
  await expectCreditedOnce(survivors);
});
