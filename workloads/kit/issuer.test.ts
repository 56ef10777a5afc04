import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { keysOf } from './issuer.ts';

type Describe = (response: ServerResponse, issuer: string) => unknown;

/** An issuer with a path, as those of Keycloak have. Resolves to its name. */
async function startIssuer(describe: Describe): Promise<string> {
  const server = createServer(({ url }, response) => {
    if (url === '/shop/.well-known/openid-configuration') describe(response, issuer);
    else response.end(`keys at ${url}`);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}/shop/`;
  return issuer;
}

const says = (name: string | undefined, keys?: string): Describe => {
  return (response, issuer) => response.end(`{"issuer":"${name ?? issuer}","jwks_uri":"${keys ?? `${issuer}certs`}"}`);
};

test('keys are read where the issuer says, unless their address is given', async () => {
  const issuer = await startIssuer(says(undefined));
  expect(await keysOf({ issuer })()).toBe('keys at /shop/certs');
  expect(await keysOf({ issuer, jwksURL: `${issuer}own` })()).toBe('keys at /shop/own');
});

test.each<[string, Describe, string]>([
  ['names another one', says('https://other.example'), 'describes another issuer'],
  ['has them sent in clear', says(undefined, 'http://keys.example'), 'must be an https URL'],
  ['answers null', (response) => response.end('null'), 'describes another issuer'],
  ['redirects', (response) => response.writeHead(302, { location: '/else' }).end(), 'fetch failed'],
  ['answers too much', (response) => response.end(' '.repeat(300_000)), 'more than 262144 bytes'],
  ['never ends its answer', (response) => response.write('{'), 'timeout'],
])('no keys are taken from an issuer that %s', async (_name, describe, part) => {
  await expect(keysOf({ issuer: await startIssuer(describe) })()).rejects.toThrow(part);
});
