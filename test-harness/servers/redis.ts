import { connect } from 'node:net';
import { ensureBinaries } from '../../hack/local/cluster/from-source/binaries.ts';
import { redisCommand } from '../../hack/local/cluster/from-source/redis.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import type { ServerTlsFiles } from './certificate-authority.ts';
import { type BrokerServer, startBroker } from './server.ts';

/**
 * Starts Redis with an append-only file that is synced every second, the default policy. `flags` are added to its
 * command line. Any client that can reach `host` may connect without a password.
 */
export async function startRedis(flags: readonly string[] = [], host = '127.0.0.1'): Promise<BrokerServer> {
  await ensureBinaries(['redis']);
  const [port = 0] = await freePorts(1);
  return startBroker({
    name: 'redis',
    host,
    port,
    command: async (directory) => [
      ...redisCommand(),
      ...['--port', String(port), '--bind', host, '--protected-mode', 'no', '--dir', `${directory}/data`],
      ...['--appendonly', 'yes', '--appendfsync', 'everysec', '--save', ''],
      ...flags,
    ],
    ready: () => answersPing(host, port),
  });
}

/** Redis with a TLS port that requires a client certificate. `url` remains a plaintext port, for the test's own reads. */
export async function startMutualTlsRedis({
  certFile,
  keyFile,
  clientCaFile,
}: ServerTlsFiles): Promise<BrokerServer & { readonly tlsPort: number }> {
  const [tlsPort = 0] = await freePorts(1);
  const server = await startRedis([
    ...['--tls-port', String(tlsPort), '--tls-cert-file', certFile, '--tls-key-file', keyFile],
    ...['--tls-ca-cert-file', clientCaFile, '--tls-auth-clients', 'yes'],
  ]);
  return Object.assign(server, { tlsPort });
}

/** Reports whether the server responds to PING with PONG. It responds with an error while it is loading its data. */
function answersPing(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, host, () => socket.write('PING\r\n'));
    const settle = (answer: boolean): void => {
      socket.destroy();
      resolve(answer);
    };
    socket.setTimeout(1_000, () => settle(false));
    socket.once('error', () => settle(false));
    socket.once('data', (answer) => settle(answer.toString().startsWith('+PONG')));
  });
}

/** Servers that a client with its default options cannot use. Each function starts one. */
export const unusualRedisServers = {
  'an IPv6 address': async (): Promise<Pick<BrokerServer, 'url' | 'stop'>> => {
    const { url, stop } = await startRedis([], '::1');
    return { url: url.replace('::1', '[::1]'), stop };
  },
  'a server without HELLO and CLIENT': () =>
    startRedis(['HELLO', 'CLIENT'].flatMap((command) => ['--rename-command', command, ''])),
};
