import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';

/**
 * The start of the range from which free ports are chosen. The range lies below the NodePort range and Linux's
 * ephemeral ports, because another process could take an ephemeral port before the server binds it.
 */
const FIRST = 12_000;
const PORTS = 18_000;
let next = randomInt(PORTS);

/** Returns `count` ports that are currently free, and different ones on each call. Rejects if too few are free. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  for (let tries = 0; ports.length < count; tries++) {
    if (tries === PORTS) throw new Error(`no port from ${FIRST} to ${FIRST + PORTS - 1} is free`);
    const port = FIRST + (next++ % PORTS);
    if ((await reserve(port)) && (await isFree(port))) ports.push(port);
  }
  return ports;
}

/**
 * Holds the UDP port with the same number as a lock until this process exits. Otherwise, a parallel test could choose
 * the TCP port while its server is starting or restarting.
 */
function reserve(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4').once('error', () => socket.close(() => resolve(false)));
    socket.bind(port, '127.0.0.1', () => {
      socket.unref();
      resolve(true);
    });
  });
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer().once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
