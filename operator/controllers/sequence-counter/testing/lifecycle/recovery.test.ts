import { describe, expect, it } from 'vitest';
import { findGaps, listNumbers, recordLostNumbers } from './audit.ts';
import { emptyBackup } from './database.ts';
import { invoices, startScenario, tenants } from './scenario.ts';

const REGRESSED = 'SLUICE_LEDGER_REGRESSED';
const target = { counter: invoices.name };

describe('a dump that predates a Void is restored', () => {
  it('the counter stops, and continues without a gap after an advance', async () => {
    const scenario = await startScenario();
    const { world, clients } = scenario;
    await scenario.take(2);
    await scenario.loseWritesOf(() => world.complete(clients.settle(target, 2n, 'Void')));
    expect(await scenario.take(1)).toEqual([REGRESSED]);
    expect(world.condition('Ready')?.message).toContain('the database has lost transactions');
    await scenario.advance('invoices=2');
    expect(await scenario.take(1)).toEqual([3]);
  });
});

describe('a dump that predates the migration to the store is restored', () => {
  it('the counter stops, although its Lease has the latest marks', async () => {
    const scenario = await startScenario({ ordering: 'Strict', store: 'lease' });
    const { world, kubectl } = scenario;
    const database = world.database('postgres');
    await kubectl.apply({ ordering: 'Gapless', store: 'postgres', counters: [tenants] });
    await world.runUntil('the closed copy', () => [...database.backUp().ledgers.values()].filter(Boolean).length === 2);
    const acme = { counter: tenants.name, series: 'acme' };
    await scenario.loseWritesOf(async () => {
      await scenario.wait(15);
      expect(await scenario.take(1, acme)).toEqual([1]);
      await scenario.wait(5);
    });
    expect(await scenario.take(1, acme)).toEqual([REGRESSED]);
    await scenario.user.recover();
    expect(scenario.findViolation()).toBeUndefined();
  });
});

describe('a failover loses a number whose commit had an unknown outcome', () => {
  it('the counter stops, although only the memory of a replaced replica had the number', async () => {
    const scenario = await startScenario({ replicas: 1 });
    const { world, clients } = scenario;
    const database = world.database('postgres');
    await scenario.take(1);
    await scenario.wait(1);
    const standby = database.backUp();
    database.responseLoss = 1;
    expect(await scenario.take(1)).toEqual([2]);
    database.responseLoss = 0;
    scenario.restore(database, standby);
    await scenario.wait(0.5);
    for (const replica of world.kubelet.replicas) replica.kill();
    await scenario.wait(10);
    expect(await scenario.take(1)).toEqual([REGRESSED]);
    expect(clients.lastNumber(target)).toBe(2n);
  });
});

describe('a failover loses invoices 4 and 5, and the administrator advances the counter to 5', () => {
  it('it continues with 6, other series are untouched, and the lost numbers can be recorded', async () => {
    const scenario = await startScenario({ counters: [invoices, { ...invoices, name: 'credit-notes' }] });
    const { world, clients } = scenario;
    await scenario.take(3);
    await scenario.loseWritesOf(() => scenario.take(2));
    expect(await scenario.take(1)).toEqual([REGRESSED]);
    await scenario.advance('invoices=5');
    expect(await scenario.take(1)).toEqual([6]);
    expect(await scenario.take(1, { counter: 'credit-notes' })).toEqual([1]);
    expect(await findGaps(world, clients, target, invoices)).toEqual([4n, 5n]);
    await recordLostNumbers(world, clients, target, [4n, 5n]);
    expect(await listNumbers(world, clients, target)).toEqual([1n, 2n, 3n, 4n, 5n, 6n]);
  });

  it('a second failover stops it again, and its remedy skips no number', async () => {
    const scenario = await startScenario();
    await scenario.take(3);
    await scenario.loseWritesOf(() => scenario.take(2));
    await scenario.advance('invoices=5');
    await scenario.loseWritesOf(() => scenario.take(2));
    expect(await scenario.take(1)).toEqual([REGRESSED]);
    await scenario.user.recover();
    // The user's own request got 8.
    expect(scenario.clients.responses.map(({ numbers }) => Number(numbers[0]))).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
  });

  it('the remedy of a second failover still includes raising the series of a family', async () => {
    const scenario = await startScenario({ counters: [invoices, tenants] });
    for (const _incident of [1, 2]) {
      await scenario.loseWritesOf(() => scenario.take(2, { counter: tenants.name, series: 'acme' }));
      expect(scenario.world.condition('LedgerRegressed')?.message).toContain('PUT /v1/series');
      await scenario.user.recover();
    }
    expect(scenario.findViolation()).toBeUndefined();
  });
});

describe('a failover loses numbers of a counter whose start then changes', () => {
  it('an advance to the last known number resumes it', async () => {
    const tickets = { name: 'tickets', start: 0, step: 2 };
    const scenario = await startScenario({ counters: [invoices, tickets] });
    await scenario.loseWritesOf(() => scenario.take(1, { counter: tickets.name }), 1);
    await scenario.kubectl.apply({ counters: [invoices, { ...tickets, start: 1 }] });
    await scenario.wait(15);
    await scenario.advance('tickets=0');
    expect(await scenario.take(1, { counter: tickets.name })).toEqual([3]);
  });
});

describe('the Redis store is lost for good', () => {
  it.each([
    { when: 'while the counter runs', isEmptiedFirst: false },
    { when: 'after it was emptied', isEmptiedFirst: true },
  ])('$when: Ready is False, and its remedy works', async ({ isEmptiedFirst }) => {
    const scenario = await startScenario({ ordering: 'Strict', store: 'redis' });
    const { world, user } = scenario;
    await scenario.take(3);
    scenario.restore(world.database('redis'), emptyBackup);
    if (isEmptiedFirst) await scenario.wait(10);
    world.database('redis').state = 'lost';
    await scenario.wait(15);
    expect(world.condition('Ready')?.status).toBe('False');
    await user.recover();
    expect(user.remedies).toEqual(['another store', 'advance']);
    expect(scenario.findViolation()).toBeUndefined();
  });
});

describe('the store is emptied, and the user specifies another one', () => {
  it('an advance resumes the counter, which then migrates', async () => {
    const scenario = await startScenario({ ordering: 'Strict', store: 'redis' });
    const { world, kubectl, user } = scenario;
    await scenario.take(3);
    scenario.restore(world.database('redis'), emptyBackup);
    await kubectl.apply({ store: 'lease' });
    await user.recover();
    expect(world.counter?.status?.store).toBe('Lease');
    expect(scenario.findViolation()).toBeUndefined();
  });
});

describe('one apply changes Strict on the Lease to Gapless on PostgreSQL', () => {
  it.each([2, 3])('with %i replicas, no request is refused and no number is skipped', async (replicas) => {
    for (let seed = 1; seed <= 3; seed++) {
      const scenario = await startScenario({ ordering: 'Strict', store: 'lease', replicas }, seed);
      const { clients, kubectl, user } = scenario;
      scenario.startTraffic(10);
      await scenario.wait(2);
      await kubectl.apply({ ordering: 'Gapless', store: 'postgres' });
      await user.recover();
      await clients.stop();
      const issued = new Set(clients.responses.flatMap(({ numbers }) => numbers));
      expect(clients.refusals.map(({ code }) => code)).toEqual([]);
      expect(BigInt(issued.size)).toBe(clients.lastNumber(target));
      expect(clients.responses.at(-1)?.stored).toBeDefined();
      expect(scenario.findViolation()).toBeUndefined();
    }
  });
});

describe('a replica cannot reach the API server when it starts as Gapless', () => {
  it.each([1, 2, 3])('it issues no number above the block of the holder (seed %i)', async (seed) => {
    const scenario = await startScenario({ ordering: 'Strict' }, seed);
    const { world, kubectl, user } = scenario;
    scenario.startTraffic(30);
    await kubectl.apply({ ordering: 'Gapless' });
    const findLast = () =>
      world.kubelet.replicas.find(({ name, config }) => name.startsWith('numbers-0') && config.ordering === 'Gapless');
    await world.runUntil('the last Gapless replica', () => findLast() !== undefined);
    world.stopApiServer(4_000);
    findLast()?.kill();
    await user.recover();
    await scenario.clients.stop();
    expect(scenario.findViolation()).toBeUndefined();
    expect(scenario.clients.responses.at(-1)?.stored).toBeDefined();
  });

  it.each([[invoices], [tenants]])('it reserves no block if the counter was Gapless before', async (entry) => {
    const scenario = await startScenario({ replicas: 1, counters: [entry] });
    const series = entry === tenants ? { counter: tenants.name, series: 'acme' } : target;
    expect(await scenario.take(2, series)).toEqual([1, 2]);
    scenario.world.stopApiServer(5_000);
    for (const replica of scenario.world.kubelet.replicas) replica.kill();
    await scenario.wait(15);
    expect(await scenario.take(1, series)).toEqual([3]);
    expect(scenario.clients.responses.at(-1)?.stored).toBeDefined();
  });
});

describe('a counter is scaled in while its store is lost', () => {
  it('the last error of the former replica does not keep it from recovering', async () => {
    const scenario = await startScenario();
    const { world, kubectl, user } = scenario;
    const isAhead = async () => {
      await scenario.take(1);
      return scenario.clients.responses.at(-1)?.replica.startsWith('numbers-1') === true;
    };
    while (!(await isAhead()));
    scenario.restore(world.database('postgres'), emptyBackup);
    world.database('postgres').state = 'lost';
    await scenario.wait(10);
    await kubectl.apply({ replicas: 1 });
    await scenario.wait(10);
    await user.recover();
    expect(user.remedies).toContain('advance');
    expect(scenario.findViolation()).toBeUndefined();
  });
});

describe('one apply changes Strict on Redis to Gapless on PostgreSQL', () => {
  it('the only replica keeps starting, and migrates the ledger', async () => {
    const scenario = await startScenario({ ordering: 'Strict', store: 'redis', replicas: 1 });
    await scenario.take(3);
    await scenario.kubectl.apply({ ordering: 'Gapless', store: 'postgres' });
    await scenario.user.recover();
    expect(scenario.findViolation()).toBeUndefined();
    expect(scenario.clients.responses.at(-1)).toMatchObject({ numbers: [4n], stored: expect.anything() });
  });

  it('a family that is added in the same apply can be retried until the change is complete', async () => {
    const scenario = await startScenario({ ordering: 'Strict', store: 'redis', replicas: 1 });
    const { world, kubectl } = scenario;
    const acme = { counter: tenants.name, series: 'acme' };
    // The outage keeps the migration from ending before the request.
    world.database('redis').state = 'down';
    await kubectl.apply({ ordering: 'Gapless', store: 'postgres', counters: [invoices, tenants] });
    const findMigrating = () => world.kubelet.replicas.find(({ config }) => config.ordering === 'Confirmed');
    await world.runUntil('a migrating replica', () => findMigrating() !== undefined);
    await scenario.wait(0.1);
    const response = findMigrating()?.serve((source) => source.next({ ...acme, count: 1, subject: '', key: 'a' }));
    await expect(response).rejects.toMatchObject({ code: 'SLUICE_NO_NUMBERS' });
    world.database('redis').state = 'up';
    await scenario.wait(30);
    expect(await scenario.take(1, acme)).toEqual([1]);
  });
});

describe('an exhausted counter', () => {
  it.each(['Unique', 'Strict', 'Confirmed', 'Gapless'] as const)(
    '%s: is not Ready until its max is raised',
    async (ordering) => {
      const scenario = await startScenario({ ordering, replicas: 1, counters: [{ ...invoices, max: 3 }] });
      expect(await scenario.take(4)).toEqual([1, 2, 3, 'SLUICE_COUNTER_EXHAUSTED']);
      await scenario.wait(5);
      expect(scenario.world.condition('Ready')).toMatchObject({ status: 'False', reason: 'Exhausted' });
      await scenario.user.recover();
      expect(scenario.user.remedies).toEqual(['max']);
      expect(scenario.clients.lastNumber(target)).toBe(4n);
    },
  );
});
