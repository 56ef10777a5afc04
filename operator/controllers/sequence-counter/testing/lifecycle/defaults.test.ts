import { describe, expect, it } from 'vitest';
import { ANONYMOUS } from '../../../../../workloads/sequence-counter/gapless/register.ts';
import { counterFor } from '../../../../../workloads/sequence-counter/gateway/access.ts';
import { emptyBackup } from './database.ts';
import { invoices, type Scenario, startScenario, tenants } from './scenario.ts';

const defaults = { ordering: 'Strict', store: 'lease' } as const;
const named = (...names: string[]) => names.map((name) => ({ ...invoices, name }));
const acme = { counter: tenants.name, series: 'acme' };
const globex = { counter: tenants.name, series: 'globex' };
const UNCONFIRMED = 'SLUICE_SERIES_UNCONFIRMED';

async function takeUnnamed(scenario: Scenario): Promise<number | string | undefined> {
  const { counters = [], defaultCounter } = scenario.world.kubelet.replicas[0]?.config ?? {};
  const { name } = counterFor({ method: 'POST', caller: undefined }, counters, undefined, defaultCounter);
  return (await scenario.take(1, { counter: name }))[0];
}

function putSeries({ world, clients }: Scenario, update: { series?: string; next?: bigint; isConfirmed?: true }) {
  const operation = { kind: 'update', counter: tenants.name, ...update } as const;
  return world.complete(clients.callBook(operation, (book) => book.updateSeries(operation)));
}

describe('a request without a name', () => {
  it.each([
    { before: ['default'], after: ['credit-notes', 'default'] },
    { before: ['invoices'], after: ['default', 'invoices'] },
  ])('continues when $before becomes $after, and fails once its counter is removed', async ({ before, after }) => {
    const scenario = await startScenario({ ...defaults, counters: named(...before) });
    expect(await takeUnnamed(scenario)).toBe(1);
    await scenario.kubectl.apply({ counters: named(...after) });
    await scenario.wait(15);
    expect(await takeUnnamed(scenario)).toBe(2);
    await scenario.kubectl.apply({ counters: named('refunds') });
    await scenario.wait(15);
    await expect(takeUnnamed(scenario)).rejects.toThrow('The default counter was removed');
  });

  it.each(['Strict', 'Gapless'] as const)(
    '%s: continues in a new cluster whose list is reordered',
    async (ordering) => {
      const scenario = await startScenario({ ordering, counters: named('invoices', 'refunds') });
      const { world, kubectl } = scenario;
      expect(await takeUnnamed(scenario)).toBe(1);
      await kubectl.apply({ replicas: 0 });
      await scenario.wait(10);
      kubectl.manifest = { ...kubectl.manifest, replicas: 2, counters: named('refunds', 'invoices') };
      const successor = await scenario.startStaging();
      successor.startTraffic(3);
      await world.clock.advance(40_000);
      expect(new Set(successor.clients.responses.map(({ defaultCounter }) => defaultCounter))).toEqual(
        new Set(['invoices']),
      );
      expect(await takeUnnamed(successor)).toBeGreaterThan(1);
    },
  );
});

it('a Strict counter refuses an Idempotency-Key, but accepts it as soon as its spec is Gapless', async () => {
  const { world, kubectl } = await startScenario(defaults);
  const request = { counter: invoices.name, count: 1, subject: ANONYMOUS, key: 'order-4711' };
  const [replica] = world.kubelet.replicas;
  const send = async () => replica && world.complete(replica.serve((source) => source.next(request)));
  await expect(send()).rejects.toMatchObject({ code: 'SLUICE_KEY_UNSUPPORTED' });
  await kubectl.apply({ ordering: 'Gapless', store: 'postgres' });
  expect(await send()).toMatchObject({ ranges: [{ first: 1n, count: 1 }] });
});

describe('a family', () => {
  it('is rejected if its format omits a part', async () => {
    const { world } = await startScenario({ counters: [{ ...tenants, format: { prefix: 'INV-' } }] });
    expect(world.condition('Accepted')).toMatchObject({
      reason: 'InvalidFormat',
      message: expect.stringContaining('omits {tenant}'),
    });
  });

  it('applies a raised start only to new series', async () => {
    const scenario = await startScenario({ counters: [tenants] });
    expect(await scenario.take(2, acme)).toEqual([1, 2]);
    await scenario.kubectl.apply({ counters: [{ ...tenants, start: 1_000 }] });
    await scenario.wait(15);
    expect([await scenario.take(1, acme), await scenario.take(1, globex)]).toEqual([[3], [1_000]]);
    await putSeries(scenario, { series: 'acme', next: 7n });
    await scenario.world.complete(scenario.clients.settle(acme, 5n, 'Void'));
    expect(await scenario.take(1, acme)).toEqual([7]);
  });

  it('after an advance, each series waits until it is set or confirmed', async () => {
    const scenario = await startScenario({ counters: [invoices, tenants] });
    const initech = { counter: tenants.name, series: 'initech' };
    await scenario.take(1, initech);
    await scenario.loseWritesOf(() => scenario.take(2, acme).then(() => scenario.take(2, globex)));
    await putSeries(scenario, { series: 'acme', next: 3n });
    await scenario.advance('Revision=5');
    const takeEach = async () => [
      ...(await scenario.take(1, acme)),
      ...(await scenario.take(1, globex)),
      ...(await scenario.take(1, initech)),
    ];
    expect(await scenario.take(1)).toEqual([1]);
    expect(await takeEach()).toEqual([3, UNCONFIRMED, UNCONFIRMED]);
    await putSeries(scenario, { series: 'globex', next: 3n });
    expect(await takeEach()).toEqual([4, 3, UNCONFIRMED]);
    await putSeries(scenario, { isConfirmed: true });
    expect(await takeEach()).toEqual([5, 4, 2]);
  });

  it('a restored dump does not bring back the confirmations of an earlier incident', async () => {
    const scenario = await startScenario({ counters: [tenants] });
    await scenario.loseWritesOf(() => scenario.take(2, acme));
    await putSeries(scenario, { series: 'acme', next: 3n });
    await scenario.loseWritesOf(async () => {
      await scenario.advance('Revision=1');
      expect(await scenario.take(1, acme)).toEqual([3]);
    });
    await scenario.advance('Revision=2');
    expect(await scenario.take(1, acme)).toEqual([UNCONFIRMED]);
  });

  it('cannot be added again after the ledger has left its database', async () => {
    const scenario = await startScenario({ counters: [invoices, tenants] });
    const { world, kubectl, user } = scenario;
    await scenario.take(2, acme);
    await kubectl.apply({ counters: [invoices] });
    await user.recover();
    await kubectl.apply({ counters: [invoices, tenants] });
    await user.recover();
    await kubectl.apply({ ordering: 'Confirmed', store: 'postgres-2', counters: [invoices] });
    await user.recover();
    await kubectl.apply({ ordering: 'Gapless', counters: [invoices, tenants] });
    await scenario.wait(15);
    expect(world.condition('Accepted')).toMatchObject({ status: 'False', reason: 'DefinitionChanged' });
    expect(await scenario.take(1, acme)).toEqual(['SLUICE_UNKNOWN_COUNTER']);
  });

  it('cannot be added again with other parts', async () => {
    const scenario = await startScenario({ counters: [invoices, tenants] });
    await scenario.kubectl.apply({ counters: [invoices] });
    await scenario.wait(15);
    await scenario.kubectl.apply({
      counters: [invoices, { ...tenants, series: { parts: [{ name: 'tenant' }, { name: 'year' }] } }],
    });
    await scenario.wait(1);
    expect(scenario.world.condition('Accepted')).toMatchObject({ status: 'False', reason: 'DefinitionChanged' });
  });
});

describe('a staging cluster has the namespace, name and database of production', () => {
  it.each(['Strict', 'Unique', 'Gapless'] as const)(
    '%s: it stops while production uses the ledger',
    async (ordering) => {
      const production = await startScenario({ ordering, replicas: 1 });
      expect(await production.take(1)).toEqual([1]);
      const staging = await production.startStaging();
      staging.startTraffic(1);
      production.world.stopApiServer(15_000);
      await production.wait(30);
      expect(staging.world.condition('Ready')).toMatchObject({
        status: 'False',
        message: expect.stringContaining('in another cluster'),
      });
      await production.kubectl.apply({ replicas: 0 });
      await production.wait(30);
      expect(staging.clients.responses).toEqual([]);

      await production.wait(60);
      expect(staging.clients.responses[0]?.numbers[0]).toBeGreaterThan(1n);
      await production.kubectl.apply({ replicas: 1 });
      await production.wait(20);
      expect(await production.take(1)).toEqual([expect.any(Number)]);
      expect(staging.world.condition('Ready')?.status).toBe('False');
    },
  );

  it('it does not start in a store that was emptied while production still serves its blocks', async () => {
    const production = await startScenario({ ordering: 'Unique', replicas: 1 });
    production.restore(production.world.database('postgres'), emptyBackup);
    await production.wait(3);
    const staging = await production.startStaging();
    staging.startTraffic(1);
    await production.wait(20);
    expect(staging.clients.responses).toEqual([]);
  });
});

describe('the store fails over while the API server is unavailable', () => {
  it.each(['Strict', 'Gapless'] as const)('%s: no number is repeated', async (ordering) => {
    const scenario = await startScenario({ ordering });
    const { world, clients, user } = scenario;
    const database = world.database('postgres');
    await scenario.take(1);
    world.stopApiServer(12_000);
    await scenario.take(8);
    const standby = database.backUp();
    await scenario.wait(3);
    // More than the reserved block, from each replica.
    const requests = Array.from({ length: 6 }, () => clients.send(clients.newRequest({ counter: invoices.name }, 150)));
    await world.complete(Promise.all(requests));
    for (const replica of world.kubelet.replicas) replica.kill();
    scenario.restore(database, standby);
    await user.recover();
    await world.complete(clients.send(clients.newRequest({ counter: invoices.name }, 500)));
    expect(scenario.findViolation()).toBeUndefined();
  });
});

it.each([1, 2, 3])('a replica that connects while the lone holder stops loses no number (seed %i)', async (seed) => {
  const scenario = await startScenario(defaults, seed);
  const { world, clients } = scenario;
  const holder = world.kubelet.replicas.find(({ name }) =>
    name.startsWith(world.counter?.status?.holder?.split('/')[0] ?? ''),
  );
  world.kubelet.replicas.find((replica) => replica !== holder)?.kill();
  while (world.kubelet.replicas.length < 2) await world.clock.advance(1);
  void holder?.stop();
  await scenario.wait(0.45);
  for (let sent = 0; sent < 200; sent++) {
    void clients.send(clients.newRequest({ counter: invoices.name }));
    await world.clock.advance(0.3);
  }
  await scenario.wait(5);
  const numbers = clients.responses.map(({ numbers }) => Number(numbers[0]));
  expect(numbers.sort((a, b) => a - b)).toEqual(Array.from({ length: 200 }, (_, index) => index + 1));
});

it('a new Gapless replica is ready only once it has verified its database, so no request waits for that', async () => {
  const scenario = await startScenario({ replicas: 1 });
  const { world, kubectl } = scenario;
  await kubectl.apply({ replicas: 2 });
  while (world.kubelet.replicas.filter(({ isReady }) => isReady).length < 2) await scenario.wait(0.05);
  const readyAt = world.now;
  expect(await scenario.take(10)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  // The verification takes two seconds of virtual time.
  expect(world.now - readyAt).toBeLessThan(1_000);
});
