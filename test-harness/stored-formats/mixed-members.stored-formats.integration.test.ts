import { copyFile, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { goBinary, writeContents } from '../../hack/build/images/contents.ts';
import { orderBookLog } from '../../hack/build/images/sources.ts';
import { until } from '../../workloads/order-book/log/replicated/testing/until.ts';
import * as Pods from '../../workloads/order-book/members/testing/pods.ts';
import { BUNDLES_VARIABLE } from '../programs.ts';
import { logProgram } from '../servers/replicated-log.ts';
import { LONG_TAG } from '../tier.ts';
import { PREVIOUS_RELEASE, withCommit } from './source-tree.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';

async function storedLogId({ server }: Pods.Member): Promise<string | undefined> {
  return JSON.parse(await readFile(join(server.directory, 'data', 'member.json'), 'utf8')).log;
}

test(
  'a rolling update from the previous release keeps trading, and gives all volumes one log ID',
  { tags: LONG_TAG, timeout: 400_000 },
  () =>
    withCommit({ commit: PREVIOUS_RELEASE }, async (released) => {
      const current = await logProgram();
      const bundles = await temporaryDirectory();
      await writeContents(bundles, [await goBinary(released.root, orderBookLog, bundles)]);
      vi.stubEnv(BUNDLES_VARIABLE, bundles);
      onTestFinished(() => void vi.unstubAllEnvs());
      const previous = await released.load<typeof Pods>('workloads/order-book/members/testing/pods.ts');
      const { leases, peerPort, ...started } = await previous.startPods(3);
      const members = [...started.members];
      onTestFinished(async () => void (await Promise.all(members.map((member) => member.stop()))));
      // A sidecar that restarts from here on runs the working tree.
      await copyFile(current, join(bundles, 'current'));
      await rename(join(bundles, 'current'), join(bundles, orderBookLog.name));

      const leader = Pods.leaderAmong(members);
      for (const old of [...members.filter((member) => member !== leader), leader]) {
        const { ordinal, directory, server } = old;
        await old.store?.handOver();
        await old.stopBook();
        await server.kill();
        await server.start();
        const upgraded = Object.assign(new Pods.Member(ordinal, {}, Pods.hostOf, directory), { server });
        members[ordinal] = upgraded;
        await upgraded.startBook(leases, peerPort);
        expect(await Pods.place(upgraded, `order-${ordinal}`)).toMatch(/^\d+$/);
      }

      const logId = await until('the Lease has a log ID', () => leases.annotation('spot-leader', 'sluice.dev/log-id'));
      for (const member of members) {
        await until('the volume has it', async () => (await storedLogId(member)) === logId);
        await until('the member has all orders', () => member.book.store.exchange.orders.open === 3);
      }
    }),
);
