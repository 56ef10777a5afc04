import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { LINUX_TAG, LONG_TAG } from '../../../test-harness/tier.ts';
import { createMachine, type Machine } from '../testing/standalone.ts';

/** Windows does not let a test delete or move the files that a process has open. */
const ON_LINUX = { tags: LINUX_TAG };
const DETACHED = /^SLUICE_LEDGER_REGRESSED: .*ledger.sqlite was deleted, moved or replaced.*advance .* --new-ledger/;
const MISSING = { code: 1, output: expect.stringMatching(/^SLUICE_LEDGER_REGRESSED: .* is missing/) };
const REPLACED = { code: 1, output: expect.stringMatching(/^SLUICE_LEDGER_REGRESSED: .* a different ledger/) };
const REJECTED = { code: 1, output: expect.stringMatching(/^SLUICE_ADVANCE_REJECTED: /) };

/** Starts a counter that has issued its first number. */
async function startCounter() {
  const machine = createMachine();
  const data = join(machine.home, 'data');
  const counter = await machine.start('--data', data);
  expect(await counter.next()).toBe('1');
  return { machine, data, counter };
}

/** Starts a counter. Resolves to its output if it exits, and otherwise to its first number. */
function tryStart(machine: Machine, data: string): Promise<{ code: number; output: string }> {
  return machine.start('--data', data).then(
    async (counter) => ({ code: 0, output: await counter.next() }),
    ({ message }: Error) => ({ code: 1, output: message }),
  );
}

/** Returns the arguments of the `advance` command that a message suggests, and the last number that it names. */
function suggestedAdvance(message: string) {
  const [, command = '', last = ''] = /"sluice-counter (advance default=(\d+).*?)"/.exec(message) ?? [];
  return { args: command.split(' '), last: Number(last) };
}

describe('a running counter', ON_LINUX, () => {
  test('stops when its folder is deleted, refuses to start empty, and continues after the suggested advance', async () => {
    const { machine, data, counter } = await startCounter();
    rmSync(data, { recursive: true });
    expect(await tryStart(machine, data)).toEqual(MISSING);
    await expect.poll(() => counter.next()).toMatch(DETACHED);
    await counter.end('SIGTERM');

    const refused = await tryStart(machine, data);
    expect(refused).toEqual(MISSING);
    const { args, last } = suggestedAdvance(refused.output);
    expect(await machine.run('advance', `default=${last - 1}`, '--new-ledger', '--data', data)).toEqual(REJECTED);
    expect(await machine.run('advance', 'other=5000', '--new-ledger', '--data', data)).toEqual(REJECTED);
    expect(existsSync(data)).toBe(false);
    expect(await machine.run(...args, '--data', data)).toMatchObject({ code: 0 });
    expect(await (await machine.start('--data', data)).next()).toBe(String(last + 1));
  });

  test('stops without a request when its folder is moved, and continues after a restart with the folder back', async () => {
    const { machine, data, counter } = await startCounter();
    renameSync(data, `${data}.moved`);
    await expect.poll(() => counter.output()).toContain('was deleted, moved or replaced');
    renameSync(`${data}.moved`, data);
    expect(await counter.next()).toMatch(DETACHED);
    await counter.end('SIGKILL');
    expect(Number(await (await machine.start('--data', data)).next())).toBeGreaterThan(1);
  });

  test('repeats no number when an older copy is written over its ledger file', async () => {
    const { machine, data, counter } = await startCounter();
    const file = join(data, 'ledger.sqlite');
    const older = readFileSync(file);
    const take = async (): Promise<number> => {
      const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"count":500}' };
      const { values } = (await (await fetch(`${counter.url}/v1/next`, request)).json()) as { values: string[] };
      return Number(values.at(-1));
    };
    expect(await take()).toBe(501);
    writeFileSync(file, older);
    expect(await take()).toBe(1_001);
    await counter.end('SIGKILL');
    const { output } = await tryStart(machine, data);
    expect(output.startsWith('SLUICE_LEDGER_REGRESSED') || Number(output) > 1_001, output).toBe(true);
  });
});

describe('a start', () => {
  test('with --new-ledger starts over, and the new ledger is protected in turn', async () => {
    const { machine, data, counter } = await startCounter();
    await counter.end('SIGKILL');
    rmSync(data, { recursive: true });
    const second = await machine.start('--data', data, '--new-ledger');
    expect(await second.next()).toBe('1');
    await second.end('SIGTERM');

    const third = await machine.start('--data', data, '--new-ledger');
    expect(await third.next()).toBe('2');
    expect(third.output()).toContain('Omit --new-ledger');
    await third.end('SIGKILL');
    rmSync(join(data, 'ledger.sqlite'));
    expect(await tryStart(machine, data)).toEqual(MISSING);
  });

  test('with a --new-ledger that was left in place refuses a deleted ledger, until the flag was removed once', {
    tags: LONG_TAG,
  }, async () => {
    const { machine, data, counter } = await startCounter();
    await counter.end('SIGKILL');
    const service = ['--data', data, '--new-ledger'];
    await (await machine.start(...service)).end('SIGKILL');
    rmSync(data, { recursive: true });
    for (let restart = 0; restart < 2; restart++) {
      await expect(machine.start(...service)).rejects.toThrow(
        /^SLUICE_LEDGER_REGRESSED: .* is missing.*Remove the flag/,
      );
    }
    await expect(machine.start('--data', data)).rejects.toThrow('start once with --new-ledger');
    expect(await (await machine.start(...service)).next()).toBe('1');
  });

  test('refuses a different ledger that is behind, until it is advanced', async () => {
    const { machine, data, counter } = await startCounter();
    await counter.end('SIGKILL');
    const other = join(machine.home, 'other');
    await machine.run('advance', 'default=5', '--new-ledger', '--data', other);
    cpSync(other, data, { recursive: true });

    const refused = await tryStart(machine, data);
    expect(refused).toEqual(REPLACED);
    const { args, last } = suggestedAdvance(refused.output);
    expect(await machine.run('advance', `default=${last - 1}`, '--data', data)).toEqual(REJECTED);
    expect(await machine.run(...args, '--data', data)).toMatchObject({ code: 0 });
    expect(await (await machine.start('--data', data)).next()).toBe(String(last + 1));
  });

  test('accepts a different ledger that is ahead, and one that is behind with --new-ledger', {
    tags: LONG_TAG,
  }, async () => {
    const { machine, data, counter } = await startCounter();
    await counter.end('SIGKILL');
    renameSync(data, `${data}.first`);
    await machine.run('advance', 'default=9000', '--new-ledger', '--data', `${data}.ahead`);
    renameSync(`${data}.ahead`, data);
    const ahead = await machine.start('--data', data);
    expect(await ahead.next()).toBe('9001');
    await ahead.end('SIGKILL');

    cpSync(`${data}.first`, data, { recursive: true });
    expect(await tryStart(machine, data)).toEqual(REPLACED);
    await (await machine.start('--data', data, '--new-ledger')).end('SIGKILL');
    expect(Number(await (await machine.start('--data', data)).next())).toBeLessThan(9_000);
  });

  test('recognizes the folder with and without a symbolic link in its path', { tags: LONG_TAG }, async () => {
    const machine = createMachine();
    const volume = join(machine.home, 'volume');
    const link = join(machine.home, 'link');
    const otherLink = join(machine.home, 'other-link');
    mkdirSync(volume);
    for (const path of [link, otherLink]) symlinkSync(volume, path);
    await machine.run('advance', 'default=70', '--new-ledger', '--data', join(link, 'data'));
    rmSync(join(volume, 'data'), { recursive: true });
    rmSync(link);
    for (const parent of [link, otherLink]) expect(await tryStart(machine, join(parent, 'data'))).toEqual(MISSING);
  });
});
