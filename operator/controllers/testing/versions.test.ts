import type { OrderBook, SequenceCounter } from '@sluice/api';
import { advice, versions } from '@sluice/contract/testing';
import { parseDrainReport } from '@sluice/drain';
import { ConfigMap, type KubeObject, type Lease, type PlannedApply, StatefulSet } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { podTemplate } from '../app-deployment/template/pod-template.ts';
import { sampleApp } from '../app-deployment/testing/samples.ts';
import { assess } from '../order-book/assess.ts';
import { childrenOf as childrenOfBook } from '../order-book/children/all-children.ts';
import { readReport } from '../order-book/members/leader-report.ts';
import { step } from '../order-book/states/step.ts';
import { published } from '../order-book/status/publishing.ts';
import { effectiveWith } from '../order-book/testing/plans.ts';
import { childrenOf as childrenOfCounter } from '../sequence-counter/children/objects.ts';
import { readLedger } from '../sequence-counter/ledger/marks.ts';

const resource = (name: string, spec: object): KubeObject & { spec: object } => ({
  apiVersion: 'sluice.dev/v1alpha1',
  kind: '',
  metadata: { name, namespace: 'demo', uid: 'uid' },
  spec,
});

/** Extracts the environment, probe paths and configuration file that a workload gets from the planned children. */
function written(apply: readonly PlannedApply[]) {
  const find = (kind: string): KubeObject | undefined => apply.find(({ object }) => object.kind === kind)?.object;
  const [container] = (find(StatefulSet.kind) as StatefulSet | undefined)?.spec?.template.spec?.containers ?? [];
  const { startupProbe, readinessProbe, livenessProbe, env = [] } = container ?? {};
  const paths = [startupProbe, readinessProbe, livenessProbe].flatMap((probe) => probe?.httpGet?.path ?? []);
  const [file = ''] = Object.values((find(ConfigMap.kind) as ConfigMap | undefined)?.data ?? {});
  return {
    environment: Object.fromEntries(
      env.map(({ name, value, valueFrom }) => [name, value ?? valueFrom?.fieldRef?.fieldPath]),
    ),
    probes: [...new Set(paths)].sort(),
    file: JSON.parse(file) as unknown,
  };
}

const leaseOf = (annotations: Record<string, string>, holderIdentity: string): Lease => ({
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  metadata: { name: 'lease', uid: 'uid', annotations },
  spec: { holderIdentity },
});

describe.for(versions)('programs of $version', ({ version, orderBook, sequenceCounter, drain }) => {
  const book = resource('spot', orderBook.spec) as OrderBook;

  test('a book gets only settings that it knows', () => {
    const writtenFor = (one: OrderBook) => {
      const model = assess(effectiveWith(one), 0);
      const workload = { image: '', storage: { size: '2Gi' }, size: { members: 1, pods: 1 } };
      return written(childrenOfBook(model, step(model).progress, workload));
    };
    const { environment, probes, file } = writtenFor(book);
    // Only an order book without tokens gets the admin socket.
    const anonymous = { ...book, spec: { ...book.spec, auth: { allowAnonymous: true } } };
    const { SLUICE_ADMIN_SOCKET } = writtenFor(anonymous).environment;
    expect({ ...environment, SLUICE_ADMIN_SOCKET }, advice(version)).toMatchObject(orderBook.environment);
    expect(probes, advice(version)).toEqual(orderBook.probes);
    // The match is exact, because an order book refuses to start with an unknown field.
    expect(file, advice(version)).toEqual(orderBook.file);
  });

  test('the operator parses the report of a book', () => {
    const report = readReport(leaseOf(orderBook.report, 'spot-0'));
    const publication = { state: 'SLUICE_BROKER_UNAVAILABLE', waiting: '5', sentence: 'No route to nats.brokers.' };
    const expected = { holder: 'spot-0', epoch: '3', sequence: '17', version: '1.0.0', publication };
    expect(report, advice(version)).toEqual(expected);
    for (const [state, reason] of Object.entries(orderBook.publishErrors)) {
      const said = published(book, { ...expected, publication: { ...publication, state } });
      expect(said?.reason, advice(version)).toBe(reason);
    }
  });

  test('a counter replica gets only settings that it knows', () => {
    const counter = resource('numbers', sequenceCounter.spec) as SequenceCounter;
    const { environment, probes, file } = written(
      childrenOfCounter({
        counter,
        statefulSet: undefined,
        version: counter.spec.version,
        image: '',
        replicas: 3,
        memberCount: 3,
        externalStore: undefined,
        storeKey: '',
        defaultCounter: 'default',
      }),
    );
    expect(environment, advice(version)).toMatchObject(sequenceCounter.environment);
    expect(probes, advice(version)).toEqual(sequenceCounter.probes);
    expect(file, advice(version)).toMatchObject(sequenceCounter.file);
  });

  test('the operator parses a ledger that replicas wrote', () => {
    const ledger = readLedger(leaseOf(sequenceCounter.ledger, 'numbers-0/uid/a'));
    const highs = new Map([
      ['default', 1_001n],
      ['invoices', 2_000n],
    ]);
    expect(ledger, advice(version)).toMatchObject({ epoch: 2n, holder: 'numbers-0/a', highs });
  });

  test('the drain agent gets only arguments that it knows, and the operator parses its report', () => {
    const { initContainers = [], containers = [] } = podTemplate('shop', '', sampleApp().spec, '').spec ?? {};
    expect(initContainers[0]?.args, advice(version)).toEqual(drain.install);
    expect(containers[0]?.lifecycle?.preStop?.exec?.command, advice(version)).toEqual(drain.wait);
    const { phase, drained, closedByApp, open, idle } = drain.report;
    const report = parseDrainReport(JSON.stringify(drain.report));
    expect(report, advice(version)).toMatchObject({ phase, drained, closedByApp, open, idle });
  });
});
