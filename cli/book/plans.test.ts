import { OrderBook } from '@sluice/api';
import { bookRequestKeys, publishErrors, quorumKeys, reportKeys } from '@sluice/contract';
import { Lease, type Pod, type Resource } from '@sluice/runtime';
import { VirtualClock } from '@sluice/runtime/testing';
import { describe, expect, test, vi } from 'vitest';
import { bookWith, leaseWith } from '../../operator/controllers/order-book/testing/plans.ts';
import type { Kubectl } from '../plugin/kubectl.ts';
import type { Session } from '../plugin/session.ts';
import { checkGap } from './accept-gap.ts';
import { bandRequest, killSwitchRequest, phaseRequests } from './admin-requests.ts';
import { administer } from './administer.ts';
import { type TransferFlags, transfer } from './balances.ts';
import { checkHibernation } from './hibernation.ts';
import { callLeader } from './leader-requests.ts';
import { type LiveBook, liveBookOf } from './live-book.ts';
import { planReclone, reclone, recloneProgress } from './reclone.ts';
import { planSwitchover, switchover } from './switchover.ts';

/** A member that is `replaced` has a new volume and no vote. One that is `rejoined` has its vote back. */
type State = 'ok' | 'unready' | 'lagging' | 'terminating' | 'annotated' | 'replaced' | 'rejoined';

/** Returns the objects of an order book that spot-0 leads. Higher ordinals have more commands. */
function objectsOf(states: readonly State[], report: Record<string, string> = {}): [OrderBook, Pod[], Lease[]] {
  const volumeOf = (state: State): string => (state === 'replaced' || state === 'rejoined' ? 'new' : 'old');
  const pods = states.map(
    (state, ordinal): Pod => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: {
        name: `spot-${ordinal}`,
        uid: volumeOf(state),
        ...(state === 'terminating' && { deletionTimestamp: '2026-01-01T00:00:00Z' }),
        ...(state === 'annotated' && { annotations: { [bookRequestKeys.reclone]: '' } }),
      },
      spec: { containers: [{ name: 'order-book', env: [{ name: 'SLUICE_ADMIN_SOCKET' }] }] },
      status: { conditions: [{ type: 'Ready', status: state === 'unready' ? 'False' : 'True' }] },
    }),
  );
  const leases = states.map((state, ordinal) => {
    const own = { [quorumKeys.id]: `spot-${ordinal}.${volumeOf(state)}`, [reportKeys.sequence]: `${ordinal}` };
    return leaseWith({ ...own, [quorumKeys.follows]: `${state !== 'lagging'}` }, `spot-${ordinal}`);
  });
  const voters = states.map((state, ordinal) => `spot-${ordinal}.${state === 'rejoined' ? 'new' : 'old'}`);
  const leader = leaseWith({ [quorumKeys.voterIds]: `1:${voters}`, ...report }, 'spot-leader');
  return [bookWith({ replicas: states.length }), pods, [{ ...leader, spec: { holderIdentity: 'spot-0' } }, ...leases]];
}

const live = (...states: State[]): LiveBook => liveBookOf(...objectsOf(states));

/** Runs a command for two minutes against three healthy-looking members whose objects never change. */
async function runFrozen(command: (session: Session) => Promise<void>, report = {}, kubectl?: Kubectl) {
  const [book, pods, leases] = objectsOf(['ok', 'ok', 'ok'], report);
  book.spec.balances = { assets: [] };
  const patches: object[] = [];
  const client = {
    get: async (resource: Resource) => (resource === OrderBook ? book : leases[0]),
    list: async (resource: Resource) => ({ items: resource === Lease ? leases : pods }),
    mergePatch: async (_: Resource, __: object, patch: object) => patches.push(patch),
  };
  const clock = new VirtualClock();
  const session = { client, clock, kubectl, print: vi.fn(), progress: vi.fn(), signal: new AbortController().signal };
  const outcome = command(session as unknown as Session).catch(String);
  await clock.advance(120_000);
  return { error: await outcome, patches };
}

describe('switchover', () => {
  test('prefers the eligible follower with the most commands', () => {
    expect(planSwitchover(live('ok', 'ok', 'ok'), undefined).name).toBe('spot-2');
    expect(planSwitchover(live('ok', 'ok', 'lagging'), undefined).name).toBe('spot-1');
  });

  test.each<[State[], string | undefined, string]>([
    [['ok'], undefined, 'the only member'],
    [['unready', 'ok', 'ok'], undefined, 'no ready leader'],
    [['ok', 'terminating', 'lagging'], undefined, 'spot-1 is not ready; spot-2 has not caught up'],
    [['ok', 'replaced', 'ok'], 'spot-1', 'not a voter'],
    [['ok', 'annotated', 'ok'], 'spot-1', 'about to be recloned'],
    [['ok', 'ok', 'ok'], 'spot-3', 'Its members are spot-0, spot-1, spot-2'],
  ])('is refused for %j and --to %s', (states, to, message) => {
    expect(() => planSwitchover(live(...states), to)).toThrow(message);
  });

  test('withdraws a request that the leader ignores, and reports a failed transfer', async () => {
    const command = (session: Session) => switchover(session, 'spot', { timeout: 60 });
    const ignored = await runFrozen(command, { [bookRequestKeys.switchover]: 'spot-2' });
    expect(ignored.error).toMatch(/^Error: .* withdrawn/);
    expect(ignored.patches.at(-1)).toEqual({ metadata: { annotations: { [bookRequestKeys.switchover]: null } } });
    expect((await runFrozen(command)).error).toContain('spot-2 did not become the leader');
  });
});

describe('reclone', () => {
  test.each<[State[], string, string]>([
    [['unready'], 'spot-0', 'the only copy'],
    [['ok', 'ok', 'ok'], 'spot-0', 'it is the leader'],
    [['ok', 'unready', 'ok'], 'spot-2', 'spot-1 is not ready'],
    [['ok', 'lagging', 'ok'], 'spot-2', 'spot-1 has not caught up'],
    [['ok', 'annotated', 'ok'], 'spot-2', 'spot-1 is being recloned'],
    [['ok', 'replaced', 'ok'], 'spot-2', 'only 1 of 3 voters would remain'],
  ])('is refused for %j and %s', (states, pod, message) => {
    expect(() => planReclone(live(...states), pod)).toThrow(message);
  });

  test('accepts a broken member, and is done only when it votes with a new volume', () => {
    const target = planReclone(live('ok', 'ok', 'unready'), 'pod/spot-2');
    const isDone = (state: State): boolean => 'done' in recloneProgress(live('ok', 'ok', state), target);
    expect([isDone('ok'), isDone('replaced'), isDone('rejoined')]).toEqual([false, false, true]);
  });

  test.each(['unready', 'lagging'] as const)(
    'waits while the leader is %s, and counts only later heartbeats',
    async (state) => {
      const polls = [
        { leader: 'ok', renewTime: '1' },
        { leader: state, renewTime: '2' },
        { leader: 'ok', renewTime: '2' },
        { leader: 'ok', renewTime: '3' },
      ] as const;
      let poll = -1;
      const current = () => {
        const { leader, renewTime } = polls[poll] ?? polls[3];
        const [book, pods, leases] = objectsOf([leader, 'ok', 'unready']);
        return { book, pods, leases: leases.map((lease) => ({ ...lease, spec: { ...lease.spec, renewTime } })) };
      };
      const requestedAt: number[] = [];
      const client = {
        get: async () => {
          poll += 1;
          return current().book;
        },
        list: async (resource: Resource) => ({ items: resource === Lease ? current().leases : current().pods }),
        mergePatch: async () => requestedAt.push(poll),
      };
      const { error } = await runFrozen((session) =>
        reclone({ ...session, client } as unknown as Session, 'spot', 'spot-2', { timeout: 60 }),
      );
      expect(requestedAt).toEqual([3]);
      expect(error).toContain('the old pod still exists');
    },
  );

  test('changes nothing while another member looks ready but does not renew its Lease', async () => {
    expect(await runFrozen((session) => reclone(session, 'spot', 'spot-2', { timeout: 60 }))).toEqual({
      error: expect.stringMatching(/^Error: .*spot-0, spot-1. Nothing was changed/),
      patches: [],
    });
  });
});

test('a book that has never had a leader is not hibernated', () => {
  expect(() => checkHibernation(liveBookOf(bookWith({}), [], []))).toThrow('has not started');
});

test('an outbox is deleted only after a gap, and only if every member is available', () => {
  const check = (state: string, other: State) => () =>
    checkGap(liveBookOf(...objectsOf(['ok', 'ok', other], { [reportKeys.publishState]: state })), 'new');
  expect(check('SLUICE_BROKER_UNAVAILABLE', 'ok')).toThrow('does not report a gap');
  expect(check(publishErrors.gap, 'unready')).toThrow('spot-2 is not ready');
  expect(check(publishErrors.gap, 'ok')).not.toThrow();
});

describe('trading controls', () => {
  test('reject ambiguous arguments and unknown symbols before any request', () => {
    const book = bookWith({});
    expect(() => phaseRequests(book, 'halted', [])).toThrow('either symbols or --all');
    expect(() => phaseRequests(book, 'halted', ['BTC-EUR'], true)).toThrow('either symbols or --all');
    expect(() => phaseRequests(book, 'halted', ['BTC-EUR', 'typo'])).toThrow('has no symbol typo');
    expect(() => bandRequest(book, 'BTC-EUR', {})).toThrow('either --clear');
  });

  test('repeat only the unconfirmed requests after a failover', async () => {
    const responding = (...statuses: number[]) => {
      return { code: 0, stderr: '', stdout: statuses.map((status) => `{"status":${status},"body":{}}\n`).join('') };
    };
    const kubectl = vi.fn<Kubectl>().mockResolvedValueOnce(responding(200, 503)).mockResolvedValue(responding(200));
    const plan = () => ['a', 'desk/b'].map((account) => killSwitchRequest(account, true));
    const { error } = await runFrozen((session) => administer(session, 'spot', { timeout: 60 }, plan), {}, kubectl);
    expect(error).toBeUndefined();
    const { requests } = JSON.parse(kubectl.mock.lastCall?.[1]?.input ?? '');
    expect(requests).toMatchObject([{ path: '/v1/accounts/desk%2Fb/kill-switch' }]);
  });
});

describe('after a failed attempt', () => {
  const lost = { status: 503, body: { detail: 'socket hang up' } };
  const refused = { status: 503, body: { code: 'SLUICE_NOT_LEADER' } };
  const missing = { status: 404, body: { code: 'MISSING' } };
  const creation = { path: '/', isUnrepeatable: true, advice: 'Check' } as const;
  const deletion = { path: '/', repeatedCode: 'MISSING' };

  test.each([
    ['a key is not created twice', creation, [lost], 'Error: the leader did not confirm the request. Check'],
    ['a key is created if the attempt had no effect', creation, [refused, { status: 201, body: {} }], undefined],
    ['a key that is gone counts as revoked', deletion, [lost, missing], undefined],
    ['a key that never existed is reported', deletion, [refused, missing], expect.stringContaining('MISSING')],
  ])('%s', async (_, request, responses, expected) => {
    const kubectl = vi.fn<Kubectl>();
    for (const one of responses) kubectl.mockResolvedValueOnce({ code: 0, stderr: '', stdout: JSON.stringify(one) });
    const command = async (session: Session) => void (await callLeader(session, 'spot', { timeout: 60 }, request));
    const { error } = await runFrozen(command, {}, kubectl);
    expect(error).toEqual(expected);
    expect(kubectl).toHaveBeenCalledTimes(responses.length);
  });
});

test.for([
  { id: undefined, createdTime: '2026-01-01T00:00:00.000Z' },
  { id: '019b76da-a800-7000-8000-000000000000', createdTime: '2026-01-01T00:00:00.000Z' },
  { id: 'bank-4711', createdTime: undefined },
])('a deposit is final, and is dated only by its own ID: $id', async ({ id, createdTime }) => {
  const kubectl = vi.fn<Kubectl>();
  const balance = { asset: 'EUR', available: '1' };
  kubectl.mockResolvedValueOnce({ code: 0, stderr: '', stdout: JSON.stringify({ status: 201, body: { balance } }) });
  const deposit = { type: 'deposit', account: 'alice', asset: 'EUR', amount: '1' } as const;
  const flags = { timeout: 60, output: 'json', ...(id && { id }) } as TransferFlags;
  await runFrozen(async (session) => void (await transfer(session, 'spot', deposit, flags)), {}, kubectl);
  const sent = kubectl.mock.calls.map(([, options]) => JSON.parse(options?.input ?? '').requests[0].body);
  expect(sent).toEqual([{ ...deposit, id: id ?? expect.any(String), createdTime, final: true }]);
});
