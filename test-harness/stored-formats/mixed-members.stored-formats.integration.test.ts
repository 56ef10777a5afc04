import { expect, onTestFinished, test, vi } from 'vitest';
import { until } from '../../workloads/order-book/log/replicated/testing/until.ts';
import * as Pods from '../../workloads/order-book/members/testing/pods.ts';
import { BUNDLES_VARIABLE } from '../programs.ts';
import { logProgram } from '../servers/replicated-log.ts';
import { LONG_TAG } from '../tier.ts';
import { PREVIOUS_RELEASE, withCommit } from './source-tree.ts';

const LOG_ID = 'sluice.dev/log-id';
const options = { tags: LONG_TAG, timeout: 400_000 };

test('a rolling update from the previous release keeps trading, and gives all volumes one log ID', options, () =>
  withCommit({ commit: PREVIOUS_RELEASE }, async (released) => {
    await logProgram();
    // Without the variable, the released tree builds its own sidecar.
    vi.stubEnv(BUNDLES_VARIABLE, undefined);
    onTestFinished(() => void vi.unstubAllEnvs());
    const previous = await released.load<typeof Pods>('workloads/order-book/members/testing/pods.ts');
    const { leases, peerPort, members: earlier } = await previous.startPods(3);
    const members = [...earlier];
    onTestFinished(async () => {
      await Promise.all(members.map((member) => member.stop()));
      await Promise.all(earlier.map(({ server }) => server.stop()));
    });

    const leader = Pods.leaderAmong(earlier);
    for (const old of [...earlier.filter((member) => member !== leader), leader]) {
      const { ordinal, directory, server } = old;
      await old.store?.handOver();
      await old.stopBook();
      await server.kill();
      const upgraded = new Pods.Member(ordinal, {}, Pods.hostOf, directory);
      members[ordinal] = upgraded;
      await upgraded.startServer({ port: server.port, data: `${server.directory}/data` });
      await upgraded.startBook(leases, peerPort);
      expect(await Pods.place(upgraded, `order-${ordinal}`)).toMatch(/^\d+$/);
    }

    const logId = await until('the leader Lease has a log ID', () => leases.annotation('spot-leader', LOG_ID));
    for (const { name, book } of members) {
      await until('the sidecar has stored it', () => leases.annotation(name, LOG_ID) === logId);
      await until('the member has all orders', () => book.store.exchange.orders.open === 3);
    }
  }),
);
