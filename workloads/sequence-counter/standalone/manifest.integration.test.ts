import { rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { listen } from '@sluice/kit';
import { expect, onTestFinished, test } from 'vitest';
import { startPostgres } from '../../../test-harness/servers/postgres.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { rowsOf, urlOf } from '../testing/postgres.ts';
import { createMachine, type StandaloneProcess } from '../testing/standalone.ts';

async function take({ url }: StandaloneProcess, key: string, body = {}) {
  const headers = { 'idempotency-key': key, prefer: 'handling=lenient', 'content-type': 'application/json' };
  const response = await fetch(`${url}/v1/next`, { method: 'POST', headers, body: JSON.stringify(body) });
  return { ...((await response.json()) as object), ignored: response.headers.get('sluice-ignored') };
}

test('a UTF-16 manifest sets the start, step, format and cycle of several counters', async () => {
  const { home, start } = createMachine();
  const counters =
    '[{ name: a, start: 1000, step: 10, format: { prefix: INV-, padding: 6 } }, { name: b, start: 0, max: 2, cycle: true }]';
  writeFileSync(join(home, 'c.yaml'), `\ufeffspec:\r\n  counters: ${counters}\r\n`, 'utf16le');
  const args = ['--manifest', join(home, 'c.yaml'), '--data', join(home, 'data')];
  const first = await start(...args);
  expect(await take(first, 'k')).toMatchObject({ text: 'INV-001000', ignored: 'idempotency-key' });
  expect(await take(first, 'k', { counter: 'b', count: 4 })).toMatchObject({ values: ['0', '1', '2', '0'] });
  await first.end('SIGTERM');
  expect(await (await start(...args)).next()).toBe('1010');
});

test('a gapless counter survives a kill, and stops after a restore until it is advanced', {
  tags: LONG_TAG,
}, async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const { home, start, run } = createMachine();
  writeFileSync(join(home, 'c.yaml'), 'spec: { ordering: Gapless, counters: [{ name: a, start: 0, step: 5 }] }');
  const args = ['--manifest', join(home, 'c.yaml'), '--ledger', urlOf(postgres)];
  const first = await start(...args, '--new-ledger');
  await expect.poll(() => take(first, 'one')).toMatchObject({ value: '0', ignored: null });
  await rowsOf(postgres, 'CREATE TABLE saved AS TABLE sluice_ledger');
  await first.end('SIGKILL');
  const second = await start(...args);
  await expect.poll(() => take(second, 'two')).toMatchObject({ value: '5' });
  expect(await take(second, 'one')).toMatchObject({ value: '0' });
  await second.end('SIGKILL');
  await expect(start('--ledger', urlOf(postgres), '--counter', 'a')).rejects.toThrow(
    /^SLUICE_DEFINITION_CHANGED: The ledger has Gapless ordering/,
  );

  await rowsOf(
    postgres,
    'UPDATE sluice_ledger SET record = (SELECT record FROM saved); DELETE FROM sluice_ledger_numbers WHERE number = 5',
  );
  const third = await start(...args);
  await expect.poll(() => take(third, 'three')).toMatchObject({ code: 'SLUICE_LEDGER_REGRESSED' });
  expect(await run('advance', 'a=5', ...args)).toMatchObject({ code: 0, output: 'Counter a continues at 10.\n' });
  await expect.poll(() => take(third, 'three')).toMatchObject({ value: '10' });
});

test('a counter with max 100 continues with 2 after SIGTERM, and loses only a small block in a crash', async () => {
  const { home, start } = createMachine();
  writeFileSync(join(home, 'c.yaml'), 'spec: { counters: [{ name: a, max: 100 }] }');
  const args = ['--manifest', join(home, 'c.yaml'), '--data', join(home, 'data')];
  const first = await start(...args);
  expect(await first.next()).toBe('1');
  await first.end('SIGTERM');
  const second = await start(...args);
  expect(await second.next()).toBe('2');
  await second.end('SIGKILL');
  const third = await start(...args);
  const resumedAt = Number(await third.next());
  expect(resumedAt).toBeLessThan(20);
  expect(await take(third, 'k', { count: 99 - resumedAt })).toMatchObject({ value: String(resumedAt + 1) });
  await third.end('SIGTERM');
  const last = await start(...args);
  expect(await last.next()).toBe('100');
  expect(await last.next()).toContain('SLUICE_COUNTER_EXHAUSTED');
  await last.end('SIGTERM');
  writeFileSync(join(home, 'c.yaml'), 'spec: { counters: [{ name: a, max: 200 }] }');
  expect(await (await start(...args)).next()).toBe('101');
});

test('a counter that has wrapped around does not start with a range that would repeat its numbers', async () => {
  const { home, start } = createMachine();
  const startWith = (max: number) => {
    writeFileSync(join(home, 'c.yaml'), `spec: { counters: [{ name: a, max: ${max}, cycle: true }] }`);
    return start('--manifest', join(home, 'c.yaml'), '--data', join(home, 'data'));
  };
  const first = await startWith(3);
  expect(await take(first, 'k', { count: 5 })).toMatchObject({ values: ['1', '2', '3', '1', '2'] });
  await first.end('SIGTERM');
  await expect(startWith(4)).rejects.toThrow(/^SLUICE_DEFINITION_CHANGED: Counter a had a cycle with .* max 3/);
  expect(await (await startWith(3)).next()).toBe('3');
});

test('a batch that crosses the wrap of a cycling counter has the cycle of every number', async () => {
  const { home, start } = createMachine();
  writeFileSync(join(home, 'c.yaml'), 'spec: { counters: [{ name: a, max: 2, cycle: true }] }');
  const counter = await start('--manifest', join(home, 'c.yaml'), '--data', join(home, 'data'));
  expect(await take(counter, 'k', { count: 5 })).toMatchObject({
    values: ['1', '2', '1', '2', '1'],
    cycles: ['0', '0', '1', '1', '2'],
  });
});

test('a request without a name keeps its counter when the list changes, and fails once that is removed', async () => {
  const { home, start } = createMachine();
  const numbers: string[] = [];
  for (const names of [['invoices'], ['default', 'invoices'], ['default'], ['credit-notes', 'invoices']]) {
    const counter = await start('--data', join(home, 'data'), '--counter', ...names);
    numbers.push(await counter.next());
    await counter.end('SIGTERM');
  }
  expect(numbers).toEqual(['1', '2', expect.stringMatching(/The default counter was removed.*used "invoices"/), '3']);
});

test('a request without a name keeps its counter when a lost ledger is recreated', async () => {
  const { home, start, run } = createMachine();
  const data = join(home, 'data');
  const first = await start('--data', data, '--counter', 'invoices', 'refunds');
  expect(await first.next()).toBe('1');
  await first.end('SIGTERM');
  rmSync(data, { recursive: true });
  expect(await run('advance', 'refunds=200', 'invoices=500', '--data', data, '--new-ledger')).toMatchObject({
    code: 0,
  });
  expect(await (await start('--data', data, '--counter', 'refunds', 'invoices')).next()).toBe('501');
});

test('a counter that is not Gapless refuses an Idempotency-Key, unless the client allows it to be ignored', async () => {
  const { home, start } = createMachine();
  const { url } = await start('--data', join(home, 'data'));
  const send = async (headers: Record<string, string>) =>
    (await fetch(`${url}/v1/next`, { method: 'POST', headers })).json();
  for (const key of ['order-4711', crypto.randomUUID()]) {
    const refused = { status: 400, code: 'SLUICE_KEY_UNSUPPORTED', detail: expect.stringContaining('Gapless') };
    expect(await send({ 'idempotency-key': key })).toMatchObject(refused);
  }
  expect(await send({ 'idempotency-key': 'order-4711', prefer: 'handling=lenient' })).toMatchObject({ value: '1' });
  // The client library of the previous release sends this for `next()`.
  expect(await send({ 'idempotency-key': crypto.randomUUID(), prefer: 'return=minimal' })).toMatchObject({
    value: '2',
  });
});

test('a process stops reserving numbers when another one changes the cycle', { tags: LONG_TAG }, async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const { home, start } = createMachine();
  const startWith = (max: number, ...flags: string[]) => {
    writeFileSync(
      join(home, 'c.yaml'),
      `spec: { ordering: Unique, counters: [{ name: a, max: ${max}, cycle: true }] }`,
    );
    return start('--manifest', join(home, 'c.yaml'), '--ledger', urlOf(postgres), ...flags);
  };
  const earlier = await startWith(500, '--new-ledger');
  await startWith(900);
  expect(await take(earlier, 'k', { count: 1_000 })).toMatchObject({ code: 'SLUICE_NO_NUMBERS' });
  expect(earlier.output()).toContain('has changed the cycle of counter a');
});

test('a ledger that has required tokens needs consent under any URL and on any machine', {
  tags: LONG_TAG,
}, async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const issuer = createServer((_request, response) => response.end());
  onTestFinished(() => void issuer.close());
  const tokenFlags = [`--auth-issuer=http://127.0.0.1:${await listen(issuer, 0, '127.0.0.1')}`, '--auth-audience=test'];
  const { start } = createMachine();
  await (await start('--ledger', urlOf(postgres), '--new-ledger', ...tokenFlags)).end('SIGTERM');
  const refusal = /has required tokens.*--allow-anonymous/;
  await expect(start('--ledger', urlOf(postgres).replace('127.0.0.1', 'localhost'))).rejects.toThrow(refusal);
  const anonymous = await start('--ledger', urlOf(postgres), '--allow-anonymous');
  expect(await anonymous.next()).toMatch(/^\d+$/);
  await expect(createMachine().start('--ledger', urlOf(postgres))).rejects.toThrow(refusal);
});
