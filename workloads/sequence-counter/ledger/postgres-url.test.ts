import { expect, test } from 'vitest';
import { parsePostgresUrl } from './postgres-url.ts';

const file = import.meta.filename;

function verificationOf(url: string, env: NodeJS.ProcessEnv = {}): string {
  const { ssl } = parsePostgresUrl(url, env);
  if (ssl === false) return 'plaintext';
  if (ssl.rejectUnauthorized === false) return 'nothing';
  return ssl.checkServerIdentity === undefined ? 'host name' : 'authority';
}

test.for([
  ['db/n', 'host name'],
  ['localhost/n?host=db', 'host name'],
  ['127.0.0.1/n', 'plaintext'],
  ['[::1]/n', 'plaintext'],
  ['/n?host=/run/postgresql', 'plaintext'],
  ['localhost/n?ssl=true', 'host name'],
  ['localhost/n?sslnegotiation=direct', 'host name'],
  [`localhost/n?sslrootcert=${file}`, 'host name'],
  ['db/n?sslmode=disable', 'plaintext'],
  ['db/n?sslmode=prefer', 'host name'],
  ['db/n?sslmode=require', 'nothing'],
  [`db/n?sslmode=require&sslrootcert=${file}`, 'authority'],
  [`db/n?sslmode=verify-ca&sslrootcert=${file}`, 'authority'],
  ['db/n?sslmode=verify-ca', 'host name'],
  ['db/n?sslmode=require&sslrootcert=system', 'host name'],
  ['db/n?sslmode=require&channel_binding=require', 'host name'],
] as const)('postgres://%s verifies: %s', ([rest, expected]) => {
  expect(verificationOf(`postgres://u:secret@${rest}`)).toBe(expected);
});

test('the environment applies where the URL has no value', () => {
  const env = { PGSSLMODE: 'verify-ca', PGSSLROOTCERT: file };
  expect(verificationOf('postgres://db/n', env)).toBe('authority');
  expect(verificationOf('postgres://db/n?sslmode=disable', env)).toBe('plaintext');
  expect(verificationOf('postgres:///n', { PGHOST: 'db' })).toBe('host name');
});

test('other parameters reach the driver unchanged', () => {
  const query = 'options=-c%20a%3Db&sslmode=require&sluice_verify_durability=false&user=a+b';
  expect(parsePostgresUrl(`postgres://u:secret@db/n?${query}`, {})).toMatchObject({
    connectionString: 'postgres://u:secret@db/n?options=-c%20a%3Db&user=a+b',
    verifyDurability: false,
  });
});

test.for(['sslmode=verify_full', 'sslcrldir=/crl', 'sluice_verify_durability=no'])(
  '%s is rejected without quoting the password',
  (query) => {
    const rejection = { code: 'SLUICE_LEDGER_INVALID_URL', message: expect.not.stringContaining('secret') };
    expect(() => verificationOf(`postgres://u:secret@db/n?${query}`)).toThrow(expect.objectContaining(rejection));
  },
);
