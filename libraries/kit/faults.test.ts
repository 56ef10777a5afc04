import { FAULTS_KEY } from '@sluice/contract';
import { Lease } from '@sluice/runtime/kube';
import { createLogger } from '@sluice/runtime/telemetry';
import { ApiServerModel, createModelCluster, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { CodedError } from './coded-error.ts';
import { serviceErrors } from './errors.ts';
import { startFaultReporter } from './fault-reporter.ts';
import { trackFaults } from './fault-tracker.ts';
import { createProblemLog } from './http/problem-log.ts';

function tracked(expectedCodes: string[] = []) {
  const clock = new VirtualClock();
  const log = createLogger('test', 'silent');
  const faults = trackFaults(log, clock, expectedCodes);
  const repeat = async (seconds: number, write: () => void): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      write();
      await clock.advance(1_000);
    }
  };
  return { clock, log, faults, repeat };
}

test('a recurring error is persistent after 15 seconds, until it is no longer logged', async () => {
  const { clock, log, faults, repeat } = tracked();
  const write = () => log.warn({ err: new Error('ECONNREFUSED') }, 'Cannot read the ledger.');
  await repeat(14, write);
  await clock.advance(5_000);
  expect(faults()).toEqual([]);
  write();
  expect(faults()).toEqual(['Cannot read the ledger. (ECONNREFUSED)']);
  await clock.advance(46_000);
  expect(faults()).toEqual([]);
});

test('an error that is logged once stands until its recovery is logged', async () => {
  const { clock, log, faults } = tracked();
  log.warn({ failing: 'snapshot' }, 'the snapshot could not be written');
  expect(faults()).toEqual([]);
  await clock.advance(3_600_000);
  expect(faults()).toEqual(['the snapshot could not be written']);
  log.info({ recovered: 'snapshot' }, 'snapshot written');
  expect(faults()).toEqual([]);
});

test('a 5xx response counts with its code, and its cause is not quoted', async () => {
  const { clock, log, faults, repeat } = tracked();
  const problem = createProblemLog(log, clock);
  const error = new CodedError(serviceErrors.internal, 'The request failed.', { cause: new Error('token=secret') });
  await repeat(20, () => problem(error, { method: 'GET', url: '/' }));
  expect(faults()).toEqual(['SLUICE_INTERNAL: The request failed.']);
});

test('what clients and planned operations cause is no fault', async () => {
  const { log, faults, repeat } = tracked(['SLUICE_STOPPING']);
  await repeat(60, () => {
    log.warn({ err: new Error('no key'), from: '10.0.0.9' }, 'Rejected a connection.');
    log.warn({ by: 'ops' }, 'administrative command');
    log.error({ code: 'SLUICE_STOPPING' }, 'The order book is paused.');
    log.info('numbers reserved');
  });
  expect(faults()).toEqual([]);
});

test('the report replaces that of the previous process, survives an outage, and ends with the process', async () => {
  const { clock, log } = tracked();
  const key = { namespace: 'shop', name: 'ids-0' };
  const model = new ApiServerModel({ clock, random: seededRandom(1), crds: [], namespaces: [key.namespace] });
  const { client } = createModelCluster(model, { userAgent: 'replica' });
  const metadata = { ...key, annotations: { other: 'kept', [FAULTS_KEY]: 'old' } };
  await client.create(Lease, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata });
  const state = { faults: [] as string[], writes: 0, isCutOff: false };
  const replace: typeof client.replace = (...args) => {
    if (state.isCutOff) return Promise.reject(new Error('no route'));
    state.writes++;
    return client.replace(...args);
  };
  const reporter = startFaultReporter({
    client: { get: (...args) => client.get(...args), replace },
    clock,
    log,
    namespace: key.namespace,
    lease: key.name,
    faults: () => state.faults,
  });
  const annotations = () => model.peek(Lease, key)?.metadata.annotations;
  await clock.advance(60_000);
  expect(annotations()).toEqual({ other: 'kept' });
  Object.assign(state, { faults: ['one', 'two'], isCutOff: true });
  await clock.advance(60_000);
  state.isCutOff = false;
  await clock.advance(60_000);
  expect(annotations()).toEqual({ other: 'kept', [FAULTS_KEY]: 'one; two' });
  await reporter.run();
  expect([annotations(), state.writes]).toEqual([{ other: 'kept' }, 3]);
});
