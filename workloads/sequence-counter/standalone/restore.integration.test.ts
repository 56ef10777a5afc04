import { execFile } from 'node:child_process';
import { cpSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { postgresProgram, startPostgres } from '../../../test-harness/servers/postgres.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { rowsOf, urlOf } from '../testing/postgres.ts';
import { createMachine, type Machine, type StandaloneProcess } from '../testing/standalone.ts';

const run = promisify(execFile);
const STOPPED = /^SLUICE_LEDGER_REGRESSED: .*counter default was rolled back from \d+ to \d+.*sluice-counter advance/;

/** Requests more numbers than one reserved block contains, and returns the last of them. */
async function takeMany({ url }: StandaloneProcess): Promise<number> {
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"count":500}' };
  const { values } = (await (await fetch(`${url}/v1/next`, request)).json()) as { values: string[] };
  return Number(values.at(-1));
}

describe('PostgreSQL restored from an older dump', () => {
  let server: BrokerServer;
  let ledger: string[];

  beforeAll(async () => {
    server = await startPostgres();
    ledger = ['--ledger', urlOf(server)];
  });
  afterAll(() => server.stop());
  beforeEach(async () => void (await rowsOf(server, 'DROP TABLE IF EXISTS sluice_ledger')));

  /** Dumps the database, and returns a function that restores the dump. */
  async function dump({ home }: Machine): Promise<() => Promise<unknown>> {
    const file = join(home, 'dump');
    await run(postgresProgram('pg_dump'), ['--format=custom', '--file', file, urlOf(server)]);
    return () =>
      run(postgresProgram('pg_restore'), ['--clean', '--single-transaction', '--dbname', urlOf(server), file]);
  }

  test('the stop survives restarts and reaches other processes, and a command advances the ledger', async () => {
    const machine = createMachine();
    const flags = [...ledger, '--no-state-dir'];
    const first = await machine.start(...flags, '--new-ledger');
    expect(await first.next()).toBe('1');
    const restore = await dump(machine);
    const last = await takeMany(first);
    await restore();
    await first.end('SIGTERM');

    const restarted = await machine.start(...flags);
    expect(await restarted.next()).toMatch(STOPPED);
    const elsewhere = await createMachine().start(...ledger);
    expect(await elsewhere.next()).toMatch(STOPPED);

    expect(await machine.run('advance', `default=${last - 1}`, ...flags)).toEqual({
      code: 1,
      output: expect.stringMatching(/^SLUICE_ADVANCE_REJECTED: Counter default cannot move back/),
    });
    expect(await machine.run('advance', 'default=1000000', ...flags)).toEqual({
      code: 0,
      output: 'Counter default continues at 1000001.\n',
    });
    const resumed: number[] = [];
    for (const one of [restarted, elsewhere]) {
      await expect.poll(async () => resumed[resumed.push(Number(await one.next())) - 1]).toBeGreaterThan(0);
    }
    const issued = resumed.filter((number) => number > 0);
    expect([Math.min(...issued), new Set(issued).size]).toEqual([1_000_001, 2]);
  });

  test('a restore while the counter is down is detected by its state directory', { tags: LONG_TAG }, async () => {
    const machine = createMachine();
    const first = await machine.start(...ledger, '--new-ledger');
    await first.next();
    const restore = await dump(machine);
    await takeMany(first);
    await first.end('SIGKILL');
    await restore();
    expect(await (await machine.start(...ledger)).next()).toMatch(STOPPED);
  });

  test('a ledger that the dump does not contain is recreated by advance --new-ledger', { tags: LONG_TAG }, async () => {
    const machine = createMachine();
    const running = await machine.start(...ledger, '--new-ledger');
    await running.next();
    await rowsOf(server, 'DROP TABLE sluice_ledger');
    const missing = await machine.run('advance', 'default=5000', ...ledger);
    expect(missing).toEqual({ code: 1, output: expect.stringContaining('advance --new-ledger') });
    expect(await machine.run('advance', 'default=5000', ...ledger, '--new-ledger')).toMatchObject({ code: 0 });
    await expect.poll(() => takeMany(running).catch(() => 0)).toBe(5_500);
  });

  test('a lost ledger is not recreated below the marks in the state directory', async () => {
    const machine = createMachine();
    const create = [...ledger, '--new-ledger'];
    const first = await machine.start(...create);
    const last = await takeMany(first);
    await first.end('SIGKILL');
    await expect(machine.start(...create)).rejects.toThrow('already exists');
    await rowsOf(server, 'DROP TABLE sluice_ledger');

    await expect(machine.start(...create)).rejects.toThrow(/^SLUICE_LEDGER_REGRESSED: .* is missing/);
    expect(await machine.run('advance', `default=${last - 1}`, ...create)).toEqual({
      code: 1,
      output: expect.stringMatching(/^SLUICE_ADVANCE_REJECTED: Counter default cannot move back/),
    });
    expect(await (await machine.start(...create, '--ledger-name', 'other')).next()).toBe('1');
    expect(await machine.run('advance', 'default=900000', ...create)).toMatchObject({ code: 0 });
    expect(await (await machine.start(...ledger)).next()).toBe('900001');
  });
});

describe('a ledger file', () => {
  test('that was restored from a backup stops the counter until it is advanced', async () => {
    const machine = createMachine();
    const [data, backup] = [join(machine.home, 'data'), join(machine.home, 'backup')];
    const first = await machine.start('--data', data);
    await first.next();
    cpSync(data, backup, { recursive: true });
    await takeMany(first);
    await first.end('SIGKILL');
    rmSync(data, { recursive: true });
    cpSync(backup, data, { recursive: true });

    const stopped = { code: 1, output: expect.stringMatching(STOPPED) };
    expect(await machine.run('--port', '0', '--data', data)).toEqual(stopped);
    expect(await machine.run('--port', '0', '--data', data, '--no-state-dir')).toEqual(stopped);
    expect(await machine.run('--data', data, 'advance', 'default=9000000')).toMatchObject({ code: 0 });
    const advanced = await machine.start('--data', data);
    expect(await advanced.next()).toBe('9000001');
    await advanced.end('SIGKILL');

    const state = join(machine.home, '.local/state/sluice-counter');
    for (const file of readdirSync(state)) writeFileSync(join(state, file), 'not a database'.repeat(100));
    const damaged = await machine.run('--port', '0', '--data', data);
    expect(damaged).toEqual({ code: 1, output: expect.stringMatching(/^SLUICE_STATE_UNUSABLE: Cannot read/) });
  });

  test('is created by advance only with --new-ledger', async () => {
    const machine = createMachine();
    const flags = ['--data', join(machine.home, 'data')];
    const missing = await machine.run('advance', 'default=70', ...flags);
    expect(missing).toEqual({ code: 1, output: expect.stringContaining('There is no ledger in') });
    await machine.run('advance', 'default=70', '--new-ledger', ...flags);
    expect(await (await machine.start(...flags)).next()).toBe('71');
  });
});
