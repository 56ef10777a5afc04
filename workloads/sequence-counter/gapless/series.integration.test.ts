import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { entraAuth, entraToken } from '../../../libraries/kit/testing/entra-issuer.ts';
import { startPostgres } from '../../../test-harness/servers/postgres.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { rowsOf, urlOf } from '../testing/postgres.ts';
import { createMachine } from '../testing/standalone.ts';

// A standalone Gapless counter on a real database, used through its HTTP API as an invoicing team would.

const invoices = {
  name: 'invoices',
  series: { parts: [{ name: 'tenant', claim: 'tenants' }, { name: 'month' }] },
  format: { prefix: 'INV-{tenant}-', suffix: '/{month}', padding: 4 },
  readers: ['auditor'],
  administrators: ['admin'],
};
const tickets = { name: 'tickets', start: 0, format: { prefix: '2026-' }, administrators: ['admin'] };
const tokens = {
  acme: entraToken(0, { sub: 'acme-billing', tenants: 'acme' }),
  agency: entraToken(0, { sub: 'agency', tenants: ['globex', 42] }),
  auditor: entraToken(0, { sub: 'auditor' }),
  admin: entraToken(0, { sub: 'admin' }),
};
let postgres: BrokerServer;

beforeAll(async () => {
  postgres = await startPostgres();
});
afterAll(() => postgres.stop());

/** Starts a counter with a new ledger. `restart` replaces its spec, and `as` returns a client. */
async function startCounter(name: string, spec: object) {
  const { home, start, run } = createMachine();
  const manifest = join(home, 'counter.yaml');
  const args = ['--manifest', manifest, '--ledger', urlOf(postgres), '--ledger-name', name];
  const launch = (given: object, ...more: string[]) => {
    writeFileSync(manifest, JSON.stringify({ spec: { ordering: 'Gapless', auth: entraAuth, ...given } }));
    return start(...args, ...more);
  };
  let running = await launch(spec, '--new-ledger');
  const as = (caller: keyof typeof tokens | 'anonymous') => {
    const send = async (method: string, path: string, body?: object, key?: string) => {
      const headers = new Headers(body && { 'content-type': 'application/json' });
      if (caller !== 'anonymous') headers.set('authorization', `Bearer ${tokens[caller]}`);
      if (key !== undefined) headers.set('idempotency-key', key);
      const response = await fetch(`${running.url}/v1/${path}`, {
        method,
        headers,
        body: body ? JSON.stringify(body) : null,
      });
      return (await response.json()) as Record<string, unknown>;
    };
    return {
      next: (key: string, body: object = {}, query = '') => send('POST', `next${query}`, body, key),
      get: (path: string) => send('GET', path),
      put: (path: string, body: object) => send('PUT', path, body),
    };
  };
  const restart = async (next: object): Promise<void> => {
    await running.end('SIGTERM');
    running = await launch(next);
  };
  return {
    as,
    restart,
    advance: (...targets: string[]) => run('advance', ...targets, ...args),
  };
}

const forbidden = { code: 'SLUICE_FORBIDDEN' };

test('two series whose parts join to one text never both issue it', async () => {
  const series = { parts: [{ name: 'tenant' }, { name: 'month' }] };
  const counters = [
    { name: 'dashes', series, format: { prefix: '{tenant}-{month}-' } },
    { name: 'digits', series, format: { prefix: '{month}/{tenant}' } },
  ];
  const admin = (await startCounter('texts', { counters })).as('admin');
  const taken = { code: 'SLUICE_TEXT_TAKEN' };
  expect(await admin.next('a', { series: 'a-b/c' })).toMatchObject({ text: 'a-b-c-1' });
  expect(await admin.next('b', { series: 'a/b-c' })).toMatchObject(taken);
  expect(await admin.next('c', { series: 'a-b/c' })).toMatchObject({ text: 'a-b-c-2' });
  expect(await admin.next('d', { series: 'a/b-d' })).toMatchObject({ text: 'a-b-d-1' });

  expect(await admin.next('e', { counter: 'digits', series: 'a1/may' })).toMatchObject({ text: 'may/a11' });
  expect(await admin.next('f', { counter: 'digits', series: 'a/may', count: 11 })).toMatchObject(taken);
  expect(await admin.next('g', { counter: 'digits', series: 'a/may', count: 10 })).toHaveProperty('texts.9', 'may/a10');
});

test('a new tenant or month gets its own series at once, with the name in the text, and only with its own token', async () => {
  const { as } = await startCounter('families', { counters: [invoices, tickets] });
  const acme = as('acme');
  const first = await acme.next('a', { series: 'acme/2027-01', count: 2 });
  expect(first).toMatchObject({ series: 'acme/2027-01', texts: ['INV-acme-0001/2027-01', 'INV-acme-0002/2027-01'] });
  expect(await acme.next('b', { series: 'acme/2027-02' })).toMatchObject({ text: 'INV-acme-0001/2027-02' });
  expect(await acme.next('c', { series: 'acme/2027-01' })).toMatchObject({ value: '3' });
  expect(await acme.next('a', { series: 'acme/2027-01', count: 2 })).toEqual(first);
  expect(await acme.next('b', { series: 'acme/2027-03' })).toMatchObject({ code: 'SLUICE_KEY_REUSED' });
  expect(await as('agency').next('a', { series: '42/2027-01' })).toMatchObject({ text: 'INV-42-0001/2027-01' });
  // A name is text, in SQL and in the format.
  expect(await acme.next('d', { series: `acme/$1'"\\{tenant}$&` })).toMatchObject({
    text: `INV-acme-0001/$1'"\\{tenant}$&`,
  });

  expect(await acme.next('e', { series: 'globex/2027-01' })).toMatchObject(forbidden);
  expect(await as('auditor').next('e', { series: 'acme/2027-01' })).toMatchObject(forbidden);
  for (const path of ['numbers?series=42/2027-01', 'numbers', 'series?series=42/2027-01', 'series']) {
    expect(await acme.get(path)).toMatchObject(forbidden);
  }
  expect(await acme.put('numbers/1', { series: '42/2027-01', state: 'Void' })).toMatchObject(forbidden);
  for (const body of [
    {},
    { series: 'acme' },
    { series: 'acme//2027' },
    { series: 'acme/märz' },
    { counter: 'tickets', series: 'acme' },
  ]) {
    expect(await acme.next('f', body)).toMatchObject({ code: 'SLUICE_INVALID_SERIES' });
  }
  const conflicting = await acme.next('f', { series: 'acme/2027-01' }, '?series=acme/2027-02');
  expect(conflicting).toMatchObject({ code: 'SLUICE_INVALID_REQUEST' });
  expect(await as('auditor').get('series?after=42/2027-01&limit=2')).toEqual({
    counter: 'invoices',
    series: [
      { series: `acme/$1'"\\{tenant}$&`, next: '2', retired: false },
      { series: 'acme/2027-01', next: '4', retired: false },
    ],
  });
});

test('an administrator sets the next number after an import, retires a series, lists open numbers and sees why one was voided', async () => {
  const { as } = await startCounter('administration', { counters: [invoices, tickets] });
  const acme = as('acme');
  const admin = as('admin');
  for (const [index, target] of [{ series: 'acme/2027' }, { counter: 'tickets' }].entries()) {
    expect(await acme.put('series', { ...target, next: '500' })).toMatchObject(forbidden);
    expect(await admin.put('series', { ...target, next: '500' })).toMatchObject({ next: '500', retired: false });
    expect(await acme.next(`a${index}`, target)).toMatchObject({ value: '500' });
    expect(await admin.put('series', { ...target, next: '500' })).toMatchObject({ code: 'SLUICE_NEXT_REJECTED' });
    await admin.put('series', { ...target, retired: true });
    expect(await acme.next(`b${index}`, target)).toMatchObject({ status: 410, code: 'SLUICE_SERIES_RETIRED' });
    expect(await acme.next(`a${index}`, target)).toMatchObject({ value: '500' });
    await admin.put('series', { ...target, retired: false });
    expect(await acme.next(`b${index}`, target)).toMatchObject({ value: '501' });
  }
  const inQuery = { code: 'SLUICE_INVALID_REQUEST', detail: expect.stringContaining('into the body') };
  expect(await admin.put('series?counter=tickets', { series: 'acme/2027', next: '900' })).toMatchObject(inQuery);
  expect(await admin.put('numbers/500?series=acme/2027', { counter: 'tickets', state: 'Void' })).toMatchObject(inQuery);
  await as('agency').next('a', { series: 'globex/2027' });
  await acme.put('numbers/500', { series: 'acme/2027', state: 'Void', note: 'duplicate order' });
  const open = [
    { series: 'acme/2027', number: '501', key: 'b0' },
    { series: 'globex/2027', number: '1' },
  ];
  expect(await admin.get('numbers?state=Open')).toMatchObject({ numbers: open });
  expect(await admin.get('numbers?state=Open&afterSeries=acme/2027&after=501')).toMatchObject({
    numbers: open.slice(1),
  });
  expect(await admin.get('numbers?after=501')).toMatchObject({ code: 'SLUICE_INVALID_REQUEST' });
  expect(await admin.get('numbers?state=Void')).toMatchObject({
    numbers: [{ text: 'INV-acme-0500/2027', note: 'duplicate order' }],
  });
  expect(JSON.stringify(await as('auditor').get('numbers?state=Void'))).not.toContain('duplicate order');
});

test('with start 0 the list is complete, and a retry gets its response after a change of prefix and step and after JWT is enabled', {
  tags: LONG_TAG,
}, async () => {
  const { name, start, format } = tickets;
  const { as, restart } = await startCounter('changes', {
    auth: { allowAnonymous: true },
    counters: [{ name, start, format }],
  });
  const first = await as('anonymous').next('a', { count: 3 });
  expect(first).toMatchObject({ values: ['0', '1', '2'], texts: ['2026-0', '2026-1', '2026-2'] });
  expect(await as('anonymous').get('numbers')).toMatchObject({
    numbers: [{ number: '0' }, { number: '1' }, { number: '2' }],
  });
  await restart({ counters: [{ ...tickets, step: 2, format: { prefix: '2027-' } }] });
  expect(await as('acme').next('a', { count: 3 })).toEqual(first);
  expect(await as('acme').put('numbers/1', { state: 'Used' })).toMatchObject({ state: 'Used', text: '2026-1' });
  expect(await as('acme').next('b')).toMatchObject({ text: '2027-4' });
});

test('a dump that predates a Void stops the counter, and a family resumes without a gap', async () => {
  const { as, advance } = await startCounter('restore', { counters: [invoices] });
  const acme = as('acme');
  const series = 'acme/2027';
  const tables = ['sluice_ledger', 'sluice_ledger_numbers', 'sluice_ledger_series'];
  const dump = () =>
    rowsOf(
      postgres,
      tables
        .map((table) => `DROP TABLE IF EXISTS ${table}_dump; CREATE TABLE ${table}_dump AS TABLE ${table}`)
        .join(';'),
    );
  const restore = () =>
    rowsOf(postgres, tables.map((table) => `TRUNCATE ${table}; INSERT INTO ${table} TABLE ${table}_dump`).join(';'));
  const regressed = { code: 'SLUICE_LEDGER_REGRESSED' };
  await acme.next('a', { series });
  await dump();
  await acme.put('numbers/1', { series, state: 'Void' });
  await restore();
  expect(await acme.next('b', { series })).toMatchObject(regressed);
  expect(await advance()).toMatchObject({ code: 0 });
  await expect.poll(() => acme.next('b', { series })).toMatchObject({ code: 'SLUICE_SERIES_UNCONFIRMED' });
  expect(await acme.put('series', { confirmed: true })).toMatchObject(forbidden);
  await as('admin').put('series', { confirmed: true });
  expect(await acme.next('b', { series })).toMatchObject({ value: '2' });

  await dump();
  await acme.next('c', { series });
  await restore();
  expect(await acme.next('d', { series })).toMatchObject(regressed);
  expect(await as('admin').put('series', { series, next: '4' })).toMatchObject({ next: '4' });
  // The lost number is recorded before its client can retry. Nothing else can be changed yet.
  const lost = { series, state: 'Used', key: 'c', subject: 'acme-billing' };
  expect(await acme.put('numbers/3', { ...lost, subject: 'agency' })).toMatchObject(forbidden);
  expect(await as('admin').put('numbers/3', lost)).toMatchObject({ number: '3', key: 'c' });
  expect(await acme.put('numbers/2', { series, state: 'Used', key: 'b' })).toMatchObject(regressed);
  expect(await acme.next('d', { series })).toMatchObject(regressed);
  expect(await advance()).toMatchObject({ code: 0 });
  await expect.poll(() => acme.next('d', { series })).toMatchObject({ value: '4' });
  expect(await acme.next('c', { series })).toMatchObject({ text: 'INV-acme-0003/2027' });
  expect(await acme.get(`numbers?series=${series}`)).toMatchObject({
    numbers: ['1', '2', '3', '4'].map((number) => ({ number })),
  });
});

test('a family does not start with its parts in another order', { tags: LONG_TAG }, async () => {
  const { as, restart } = await startCounter('parts', { counters: [invoices] });
  expect(await as('acme').next('a', { series: 'acme/2027-01' })).toMatchObject({ value: '1' });
  const reordered = { ...invoices, series: { parts: invoices.series.parts.toReversed() } };
  await expect(restart({ counters: [reordered] })).rejects.toThrow(/^SLUICE_DEFINITION_CHANGED: .*parts tenant, month/);
  await restart({ counters: [invoices] });
  expect(await as('acme').next('b', { series: 'acme/2027-01' })).toMatchObject({ value: '2' });
});

test('a format that omits a part is refused, unless a claim confines that part', async () => {
  const withPrefix = (prefix: string) => ({ counters: [{ ...invoices, format: { prefix, padding: 4 } }] });
  await expect(startCounter('formats', withPrefix('INV-'))).rejects.toThrow('format omits {month}, so');
  const { as } = await startCounter('formats', withPrefix('INV-{month}-'));
  expect(await as('acme').next('a', { series: 'acme/01' })).toMatchObject({ text: 'INV-01-0001' });
});
