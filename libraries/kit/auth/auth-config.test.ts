import { expect, test } from 'vitest';
import { parseAuthConfig, parseAuthFile } from './auth-config.ts';

const jwt = { issuer: 'https://login.example.com', audience: 'spot' };
const revoking = (issuedBefore: string) => parseAuthConfig({ jwt: { ...jwt, revoked: { issuedBefore } } });

test.for([
  '2027-01-03 09:58:47',
  '2027-01-03T09:58',
  'Jan 3 2027',
  '2027-02-30T00:00:00Z',
  '2027-02-30',
  '30 Feb 2027 10:00:00 GMT',
])('issuedBefore %s is refused, because it has no time zone or does not exist', (time) => {
  expect(() => revoking(time)).toThrow(/issuedBefore must be .* with a time zone/);
});

test.for([
  '2027-01-03T09:58:47.5Z',
  '2027-01-03 00:58:47+01:00',
  '2027-01-03',
  'Sun, 03 Jan 2027 09:58:47 GMT',
  '2027-01-03 09:58:47 UTC',
])('issuedBefore %s means the same on every host, and is accepted', (time) => {
  expect(revoking(time).jwt.revoked?.issuedBefore).toBe(time);
});

test.for(['jwksUrl', 'jwks_uri', 'JWKS', 'caBundle'])('%s in auth.jwt is refused as a typo', (typo) => {
  expect(() => parseAuthConfig({ jwt: { ...jwt, [typo]: 'x' } })).toThrow(`auth.jwt.${typo} is an unknown field`);
});

const jwtFile = 'jwt:\n  issuer: https://a.example\n  audience: b\n';

test.for([
  ['auth:\n  jwt: { issuer: "https://a.example", audience: b }', 'line 1: auth is an unknown field'],
  ['allowAnonymous: true', 'line 1: jwt is required'],
  [`${jwtFile}revoked: { ids: [a] }`, 'line 4: revoked is an unknown field'],
  [`${jwtFile}  revoked:\n    issuedBefore: ~`, 'line 5: jwt.revoked.issuedBefore must be given a value'],
  [`${jwtFile}  jwksURL: http://a.example`, 'line 4: jwt.jwksURL must be an https URL'],
])('the auth file %j is refused with its line and cause', ([text = '', cause]) => {
  expect(() => parseAuthFile(text)).toThrow(cause);
});

test('empty revocations and null members of a key are ignored', () => {
  expect(parseAuthFile(`${jwtFile}  revoked:\n  jwks: { keys: [{ kid: 1, alg: null }] }`).jwt).toStrictEqual({
    issuer: 'https://a.example',
    audience: 'b',
    jwks: { keys: [{ kid: '1' }] },
  });
});

test('the line break that ends a block scalar is not part of an issuer, an audience or a revoked ID', () => {
  const file = `jwt:\n  issuer: |\n    ${jwt.issuer}\n  audience: >\n    spot\n  revoked:\n    ids:\n      - |\n        gone\n`;
  expect(parseAuthFile(file)).toEqual({ jwt: { ...jwt, revoked: { ids: ['gone'] } } });
});
