import { expect, test } from 'vitest';
import { parseYaml } from '../parse-yaml.ts';
import { parseAuthConfig } from './auth-config.ts';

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

test.for([
  ['jwksUrl', 'jwksURL'],
  ['jwks_uri', 'jwksURL'],
  ['JWKS', 'jwks'],
  ['caBundle', 'ca'],
])('%s in auth.jwt is refused as a likely typo of %s', ([typo = '', field]) => {
  expect(() => parseAuthConfig({ jwt: { ...jwt, [typo]: 'x' } })).toThrow(`"${typo}": use auth.jwt.${field}`);
});

test.for([
  ['auth:\n  jwt: { issuer: "https://a.example", audience: b }', 'nested in a further "auth:"'],
  ['allowAnonymous: yes', 'allowAnonymous must be true or false, not "yes"'],
  ['issuer: https://a.example\naudience: b', 'must be nested in auth.jwt'],
])('the auth file %j is refused with its cause', ([text = '', cause]) => {
  expect(() => parseAuthConfig(parseYaml(text))).toThrow(cause);
});

test('the line break that ends a block scalar is not part of an issuer, an audience or a revoked ID', () => {
  const file = `jwt:\n  issuer: |\n    ${jwt.issuer}\n  audience: >\n    spot\n  revoked:\n    ids:\n      - |\n        gone\n`;
  expect(parseAuthConfig(parseYaml(file))).toEqual({ jwt: { ...jwt, revoked: { ids: ['gone'] } } });
});
