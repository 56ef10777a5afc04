import { dataLossKeys, leaderDirectives } from '@sluice/contract';
import { createLogger } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { startSecuredBook } from '../api/keys/testing/secured-book.ts';
import { StreamClient } from '../api/private/testing/stream-client.ts';
import { bearer } from '../api/rest/testing/tokens.ts';
import { MemberRegistry } from '../members/registry.ts';
import { Leases } from '../members/testing/leases.ts';
import { DataGuard } from './data-guard.ts';
import { followLeaseTimeline } from './lease-timeline.ts';

const log = createLogger('test', 'silent');
const newFile = () => ({
  text: undefined as string | undefined,
  async set(text: string | undefined) {
    this.text = text;
  },
});

test.for(['starting', 'surviving'])(
  'after an accepted data loss, a %s member refuses earlier positions',
  async (role) => {
    const { leaseTimeline, onLeaderLease } = followLeaseTimeline(newFile(), log);
    const { address } = await startSecuredBook({ leaseTimeline });
    const firstMessage = async (query?: string) => (await StreamClient.native(address, 'alice', query)).messages[0];
    const before = await firstMessage();

    const leases = new Leases();
    leases.make('spot-leader', { [dataLossKeys.acceptedTimeline]: '2' });
    const names = { namespace: 'ns', book: 'spot', pod: 'spot-0', lease: 'spot-leader' };
    const pod = { ...names, clock: new VirtualClock(), client: leases.client, log, onLeaderLease, addressOf: String };
    await (role === 'starting' ? DataGuard.start(pod) : new MemberRegistry(pod).read([]));

    const headers = { ...bearer({ sub: 'alice' }), 'sluice-timeline': '0' };
    expect((await fetch(`${address}/v1/orders`, { headers })).status).toBe(412);
    await expect(firstMessage(`after=${before.position}`)).rejects.toThrow('410');
    const { position } = await firstMessage();
    expect(position).toBe(`${before.position}@0.2`);
    expect(await firstMessage(`after=${position}`)).toMatchObject({ type: 'resumed' });
  },
);

test('each book that starts from a backup has its own timeline, on which its members agree', () => {
  const [first, sameBook, second] = ['a', 'a', 'b'].map((uid) => {
    const { leaseTimeline, onLeaderLease } = followLeaseTimeline(newFile(), log);
    const ownerReferences = [{ apiVersion: 'sluice.dev/v1alpha1', kind: 'OrderBook', name: 'spot', uid }];
    const metadata = {
      name: 'spot-leader',
      ownerReferences,
      annotations: leaderDirectives.write({ isRecovered: true }),
    };
    onLeaderLease({ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata });
    return leaseTimeline();
  });
  expect(sameBook).toBe(first);
  expect(new Set([1, first, second]).size).toBe(3);
});
