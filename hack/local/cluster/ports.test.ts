import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { LINUX_TAG } from '../../test/tier.ts';
import { ClusterError } from './errors.ts';
import { checkPortsFree, listenersIn, portProblems } from './ports.ts';

const header = '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode';
const line = (address: string, port: number, state: string): string => {
  const hex = port.toString(16).toUpperCase().padStart(4, '0');
  return `   0: ${address}:${hex} 00000000:0000 ${state} 00000000:00000000 00:00000000 00000000     0        0 4711 1 0 100 0`;
};

test.each([
  ['127.0.0.1', '0100007F', 1],
  ['every address', '00000000', 1],
  ['every IPv6 address', '0'.repeat(32), 1],
  ['another address of this host', '0205A8C0', 0],
])('a listener on %s (%s) occupies %i loopback ports', (_, address, count) => {
  expect(listenersIn([header, line(address, 30080, '0A')].join('\n'))).toHaveLength(count);
});

test('only listening sockets are returned, with their port and inode', () => {
  const text = [header, line('0100007F', 30081, '01'), line('0100007F', 30085, '0A')].join('\n');
  expect(listenersIn(text)).toEqual([{ port: 30085, inode: '4711' }]);
});

test('the error for a port in use names the port and the process', { tags: LINUX_TAG }, async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  const port = typeof address === 'object' ? (address?.port ?? 0) : 0;
  try {
    expect(() => checkPortsFree([port])).toThrowError(ClusterError);
    expect(() => checkPortsFree([port])).toThrowError(`port ${port} on 127.0.0.1 is in use by`);
    expect(() => checkPortsFree([port])).toThrowError(`node (process ${process.pid})`);
  } finally {
    server.close();
  }
  await once(server, 'close');
  expect(() => checkPortsFree([port])).not.toThrow();
});

test('several ports in use are reported in one line', { tags: LINUX_TAG }, async () => {
  const servers = [createServer(), createServer()];
  await Promise.all(servers.map((server) => once(server.listen(0, '127.0.0.1'), 'listening')));
  for (const server of servers) onTestFinished(() => void server.close());
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  expect(portProblems(ports)).toMatchObject([
    { message: expect.stringContaining(`ports ${ports.join(', ')} on 127.0.0.1 are in use by node`) },
  ]);
});
