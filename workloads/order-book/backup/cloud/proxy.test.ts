import { expect, test } from 'vitest';
import { proxyEnv } from './proxy.ts';

test('a proxy without a scheme, domains and CIDR blocks are translated for Node.js', () => {
  const env = { https_proxy: 'proxy:3128', no_proxy: 'svc, .local,10.96.0.1/12,127.0.0.1,minio:9000' };
  expect(proxyEnv('HTTPS_PROXY', env)).toEqual({
    HTTPS_PROXY: 'http://proxy:3128/',
    NO_PROXY: '.svc,.local,10.96.0.0-10.111.255.255,127.0.0.1,minio:9000',
  });
  expect(proxyEnv('HTTP_PROXY', env)).toEqual({});
});

test('an unsupported proxy is refused without quoting its password', () => {
  expect(() => proxyEnv('HTTPS_PROXY', { HTTPS_PROXY: 'socks5://user:password@proxy' })).toThrow(
    /^HTTPS_PROXY must be an HTTP or HTTPS URL, such as http:\/\/proxy:3128$/,
  );
});
