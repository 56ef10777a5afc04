import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { keysOf } from './issuer.ts';

type Describe = (response: ServerResponse, issuer: string) => unknown;

/** Starts an issuer whose URL has a path, as in Keycloak, and resolves to that URL. */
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

test('keys are located through discovery unless their URL is configured', async () => {
  const issuer = await startIssuer(says(undefined));
  expect(await keysOf({ issuer })()).toBe('keys at /shop/certs');
  expect(await keysOf({ issuer, jwksURL: `${issuer}own` })()).toBe('keys at /shop/own');
});

test.each(['svc', 'svc.cluster.local', 'svc.k8s.corp.test'])(
  'custom cluster domain: the keys of the issuer kubernetes.default.%s are read from the API server',
  async (suffix) => {
    vi.stubEnv('KUBERNETES_SERVICE_HOST', undefined);
    onTestFinished(() => void vi.unstubAllEnvs());
    const read = keysOf({ issuer: `https://kubernetes.default.${suffix}` });
    await expect(read()).rejects.toThrow('not running in a Kubernetes pod');
  },
);

test.each<[string, Describe, string]>([
  ['names another one', says('https://other.example'), 'names an issuer other than'],
  ['has them sent in clear', says(undefined, 'http://keys.example'), 'must be an https URL'],
  ['responds with null', (response) => response.end('null'), 'names an issuer other than'],
  ['redirects', (response) => response.writeHead(302, { location: '/else' }).end(), 'status 302'],
  ['sends an oversized response', (response) => response.end(' '.repeat(300_000)), 'exceeded max size'],
  ['never finishes its response', (response) => response.write('{'), 'timeout'],
])('no keys are accepted from an issuer that %s', async (_name, describe, part) => {
  await expect(keysOf({ issuer: await startIssuer(describe) })()).rejects.toThrow(part);
});
