import { originKeys } from '@sluice/contract';
import { type KubeClient, type KubeObject, Lease, type Resource } from '@sluice/runtime/kube';
import { createLogger } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { describe, expect, it } from 'vitest';
import { Allocator } from '../core/allocator.ts';
import { type CounterConfig, emptyRecord } from '../core/record.ts';
import { LedgerRefused } from '../core/regression-check.ts';
import { Driver } from './driver.ts';
import { createLeaseLedger } from './lease-ledger.ts';
import { leaseWith } from './lease-record.ts';

const counter: CounterConfig = { name: 'default', start: 1n, step: 1n };
const record = { ...emptyRecord([counter], 3_000), marks: new Map([['default', { high: 501n }]]) };
const never = new AbortController().signal;

function ledgerWith(annotations: Record<string, string>): Lease {
  const labels = { 'app.kubernetes.io/managed-by': 'sluice' };
  const metadata = { name: 'c-ledger', namespace: 'n', uid: 'lease', resourceVersion: '1', labels, annotations };
  return leaseWith(record, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata }, 0);
}
const verified = ledgerWith({ [originKeys.ledgerUid]: 'lease' });

/** Simulates a replica whose fake API server contains only `objects`. No operator is running. */
function replica(objects: { lease: Lease | undefined; resource?: object | undefined }, config = counter) {
  const clock = new VirtualClock();
  const client = {
    get: async ({ kind }: Resource) => (kind === Lease.kind ? objects.lease : objects.resource),
    replace: async (_: Resource, lease: KubeObject) => {
      objects.lease = lease;
      return lease;
    },
  } as unknown as KubeClient;
  const witness = { read: async () => new Map(), write: async () => undefined, report: async () => undefined };
  const ledger = createLeaseLedger({ client, clock, witness, namespace: 'n', name: 'c', timeoutMs: 1_000 });
  let nonce = 0;
  const allocator = new Allocator({
    ordering: 'Strict',
    identity: { pod: 'c-0', podUid: 'pod', processNonce: 'process' },
    counters: [config],
    leaseMs: 3_000,
    pool: { horizonSeconds: 60, smallestBlock: 100, largestBlock: 100 },
    newNonce: () => String(nonce++),
  });
  const log = createLogger('test', 'silent');
  const driver = new Driver({ clock, log, allocator, ledger, timeoutMs: 1_000, onChange: () => undefined });
  const take = async () => {
    driver.advance();
    await clock.advance(3_000);
    return driver.take('default', 1);
  };
  return { ledger, take };
}

describe('a replica that was restored from a backup', () => {
  const expectsOther = { metadata: { name: 'c', annotations: { [originKeys.ledgerUid]: 'other' } } };
  const withRestoredStatus = {
    metadata: { name: 'c', uid: 'copy', annotations: { [originKeys.counterUid]: 'original' } },
    status: { counters: [{ name: 'default', highWater: '500', ledgerUID: 'original' }] },
  };
  it.each<[string, Lease | undefined, object | undefined]>([
    ['a restored ledger', ledgerWith({ [originKeys.ledgerUid]: 'original' }), undefined],
    ['a restored ledger of an earlier release', ledgerWith({}), undefined],
    ['the retained ledger of another counter', verified, expectsOther],
    ['no ledger', undefined, undefined],
    ['no ledger, with a restored status,', undefined, withRestoredStatus],
  ])('issues nothing from %s until the operator has advanced it', async (_, lease, resource) => {
    const objects = { lease, resource };
    const { ledger, take } = replica(objects);
    // A `Gapless` counter reads the ledger Lease only to find its lowest allowed number, so that read must fail too.
    await expect(ledger.readFloor(never)).rejects.toThrow(LedgerRefused);
    expect(await take()).toMatchObject({ kind: 'regressed' });
    expect(objects.lease).toBe(lease);
    Object.assign(objects, { lease: verified, resource: undefined });
    expect(await take()).toMatchObject({ kind: 'taken', ranges: [{ first: 501n }] });
  });

  it('takes the marks of the Lease as the floor of an external store until there is a status', async () => {
    const floor = await replica({ lease: verified }).ledger.readFloor(never);
    expect(floor?.witnessed?.get('default')).toBe(501n);
  });
});

it.each([
  [900n, 1n, 900n],
  [7n, 100n, 507n],
])('a retained ledger at 501 continues with start %s and step %s at %s', async (start, step, first) => {
  const config = { name: 'default', start, step };
  expect(await replica({ lease: verified }, config).take()).toMatchObject({ kind: 'taken', ranges: [{ first }] });
});
