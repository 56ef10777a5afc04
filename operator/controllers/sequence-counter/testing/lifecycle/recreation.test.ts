import { describe, expect, it } from 'vitest';
import { emptyBackup } from './database.ts';
import { invoices, startScenario, tenants } from './scenario.ts';

const REGRESSED = 'SLUICE_LEDGER_REGRESSED';

describe('a counter issues 1 to 3, its namespace is deleted, and the same manifests are applied', () => {
  it.each(['Gapless', 'Strict'] as const)('%s: it stops, because its store may have lost numbers', async (ordering) => {
    const scenario = await startScenario({ ordering });
    await scenario.take(2);
    await scenario.loseWritesOf(() => scenario.take(1), 0.2);
    await scenario.kubectl.recreateNamespace();
    await scenario.kubectl.apply();
    await scenario.wait(20);
    expect(scenario.world.condition('LedgerRegressed')?.status).toBe('True');
    await scenario.user.recover();
    expect(scenario.user.remedies).toEqual(['advance']);
    expect(scenario.findViolation()).toBeUndefined();
  });

  it('it offers a revision that no earlier advance of its ledger has used', async () => {
    const scenario = await startScenario({ counters: [tenants] });
    await scenario.loseWritesOf(() => scenario.take(2, { counter: tenants.name, series: 'acme' }));
    await scenario.advance('Revision=5000000');
    await scenario.kubectl.recreateNamespace();
    await scenario.kubectl.apply();
    await scenario.wait(20);
    expect(scenario.world.condition('LedgerRegressed')?.message).toContain('Revision=5000001');
  });

  it('in a new cluster, it waits for a store that is unreachable at first', async () => {
    const scenario = await startScenario({ ordering: 'Strict' });
    const { world, kubectl } = scenario;
    await scenario.take(3);
    await kubectl.replaceCluster();
    world.database('postgres').state = 'down';
    await kubectl.apply();
    await scenario.wait(20);
    expect(await scenario.take(1)).toEqual([expect.any(String)]);
    expect(world.condition('Ready')).toMatchObject({ status: 'False', reason: 'StoreUnavailable' });
    world.database('postgres').state = 'up';
    await scenario.wait(20);
    expect(await scenario.take(1)).toEqual([4]);
  });

  it.each(['Gapless', 'Strict'] as const)(
    '%s: the wait for its ledger is not reported as an outage',
    async (ordering) => {
      const scenario = await startScenario({ ordering });
      await scenario.kubectl.replaceCluster();
      await scenario.kubectl.apply();
      const reasons = new Set<string | undefined>();
      for (let second = 0; second < 25; second++) {
        await scenario.wait(1);
        reasons.add(scenario.world.condition('Ready')?.reason).add(scenario.world.condition('LedgerPlaced')?.reason);
      }
      expect([...reasons]).toEqual(expect.arrayContaining(['LedgerPending', 'AllReplicasReady']));
      expect([...reasons].filter((reason) => reason?.startsWith('Store'))).toEqual([]);
    },
  );

  it('the default store: it stops until it is advanced', async () => {
    const scenario = await startScenario({ ordering: 'Strict', store: 'lease' });
    expect(await scenario.take(3)).toEqual([1, 2, 3]);
    await scenario.kubectl.recreateNamespace();
    await scenario.kubectl.apply();
    await scenario.wait(2);
    expect(scenario.world.condition('Ready')?.message).toContain('deleted with its namespace');
    await scenario.user.recover();
    expect(scenario.user.remedies).toEqual(['advance']);
    expect(scenario.findViolation()).toBeUndefined();
  });

  it.each(['Gapless', 'Strict'] as const)('%s: it stops if its database was in the namespace', async (ordering) => {
    const scenario = await startScenario({ ordering });
    await scenario.take(3);
    await scenario.kubectl.recreateNamespace();
    scenario.restore(scenario.world.database('postgres'), emptyBackup);
    await scenario.kubectl.apply();
    await scenario.wait(20);
    expect(scenario.world.condition('LedgerRegressed')?.status).toBe('True');
    await scenario.user.recover();
    expect(scenario.findViolation()).toBeUndefined();
  });

  it('a ledger is not migrated to a store in which another has its name, until it is renamed', async () => {
    const scenario = await startScenario({ ordering: 'Strict' });
    const { world, kubectl, user } = scenario;
    await scenario.take(3);
    await kubectl.replaceCluster();
    await kubectl.apply({ store: 'lease', counters: [{ ...invoices, start: 500 }] });
    await scenario.wait(10);
    await kubectl.apply({ store: 'postgres' });
    await scenario.wait(20);
    expect(world.condition('LedgerPlaced')?.message).toContain('Set spec.store.ledgerName to a new name');
    expect(await scenario.take(1)).toEqual([500]);
    await user.recover();
    expect(user.remedies).toEqual(['ledgerName']);
    expect(world.counter?.status?.store).toBe('Postgres/postgres/sluice_ledger');
  });

  it('it can return to a store of the earlier counter after its current store was emptied', async () => {
    const scenario = await startScenario({ ordering: 'Strict', store: 'redis' });
    const { world, kubectl, user } = scenario;
    for (const store of ['lease', 'redis', 'postgres'] as const) {
      await kubectl.apply({ store });
      await user.recover();
    }
    await kubectl.replaceCluster();
    await kubectl.apply();
    await user.recover();
    scenario.restore(world.database('postgres'), emptyBackup);
    await kubectl.apply({ store: 'redis' });
    await user.recover();
    expect(world.counter?.status?.store).toBe('Redis/redis');
    expect(scenario.findViolation()).toBeUndefined();
  });

  it('it stops and offers an advance if the earlier counter had moved back to its Lease', async () => {
    const scenario = await startScenario({ ordering: 'Strict' });
    const { world, kubectl, user } = scenario;
    await kubectl.apply({ store: 'lease' });
    await scenario.wait(20);
    expect(await scenario.take(3)).toEqual([1, 2, 3]);
    await kubectl.replaceCluster();
    await kubectl.apply({ store: 'postgres' });
    await scenario.wait(15);
    expect(await scenario.take(1)).toEqual([REGRESSED]);
    expect(world.condition('LedgerRegressed')?.message).toContain('an earlier counter named shop/numbers');
    await user.recover();
    expect(user.remedies).toEqual(['advance']);
    expect(scenario.findViolation()).toBeUndefined();
  });
});

describe('a Gapless counter is deleted and applied again after its store has lost numbers', () => {
  it('a stopped family runs pods, so that its series can be raised', async () => {
    const scenario = await startScenario({ counters: [tenants] });
    const acme = { counter: tenants.name, series: 'acme' };
    await scenario.loseWritesOf(() => scenario.take(2, acme));
    await scenario.kubectl.deleteCounter('Background');
    await scenario.kubectl.apply();
    await scenario.wait(15);
    expect(await scenario.take(1, acme)).toEqual([REGRESSED]);
    await scenario.user.recover();
    expect(scenario.user.remedies.slice(0, 2)).toEqual(['series', 'advance']);
    expect(scenario.findViolation()).toBeUndefined();
  });

  it('it stops, although no replica had reported the loss before the deletion', async () => {
    const scenario = await startScenario();
    await scenario.loseWritesOf(() => scenario.take(1), 0.2);
    await scenario.kubectl.deleteCounter('Background');
    await scenario.kubectl.apply();
    await scenario.wait(15);
    expect(await scenario.take(1)).toEqual([REGRESSED]);
  });
});
