import { createServer } from 'node:net';
import { describe, expect, it } from 'vitest';
import { freePorts } from '../../../test-harness/control-plane/free-ports.ts';
import { checkPorts, hostAndPort, listenHost } from './listen-address.ts';

describe('the listen address', () => {
  it.each([
    ['127.0.0.1', '127.0.0.1:80'],
    ['::1', '[::1]:80'],
    ['localhost', 'localhost:80'],
  ])('%s is formatted as %s', (host, text) => {
    expect(hostAndPort(host, 80)).toBe(text);
  });

  it('is checked in advance: free ports pass and remain free', async () => {
    await checkPorts('127.0.0.1', [0, undefined, 0]);
    const [port = 0] = await freePorts(1);
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
    await expect(checkPorts('127.0.0.1', [0, port])).rejects.toMatchObject({ code: 'EADDRINUSE', port });
    await new Promise<void>((resolve) => server.close(() => resolve()));
    await checkPorts('127.0.0.1', [port]);
    await checkPorts('127.0.0.1', [port]);
  });

  it('cannot use the same port twice', async () => {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as { port: number };
    await new Promise<void>((resolve) => server.close(() => resolve()));
    await expect(checkPorts('127.0.0.1', [port, port])).rejects.toMatchObject({ code: 'EADDRINUSE' });
  });
});

describe('the wildcard address', () => {
  const inPod = { KUBERNETES_SERVICE_HOST: 'fd00::1' };
  const withIpv6 = async () => createServer();
  const withoutIpv6 = () => Promise.reject(Object.assign(new Error('listen'), { code: 'EAFNOSUPPORT' }));

  it('covers both IP families in a pod, and elsewhere only if it is ::', async () => {
    expect(await listenHost('0.0.0.0', inPod, withIpv6)).toBe('::');
    expect(await listenHost('::', {}, withIpv6)).toBe('::');
    expect(await listenHost('0.0.0.0', {}, withIpv6)).toBe('0.0.0.0');
  });

  it('falls back to IPv4 on a host without IPv6', async () => {
    expect(await listenHost('0.0.0.0', inPod, withoutIpv6)).toBe('0.0.0.0');
    expect(await listenHost('::', {}, withoutIpv6)).toBe('0.0.0.0');
  });

  it.each(['127.0.0.1', '::1', 'localhost'])('never replaces %s', async (host) => {
    expect(await listenHost(host, inPod, withIpv6)).toBe(host);
  });
});
