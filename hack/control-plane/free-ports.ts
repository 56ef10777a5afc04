import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';

/** Below node ports, and below those that Linux gives to whoever asks for any: one of these may be gone before its server has started. */
const FIRST = 12_000;
const PORTS = 18_000;
let next = randomInt(PORTS);

/** Ports that are free now, and others with each call. Rejects when there are not so many. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  for (let tries = 0; ports.length < count; tries++) {
    if (tries === PORTS) throw new Error(`no port from ${FIRST} to ${FIRST + PORTS - 1} is free`);
    const port = FIRST + (next++ % PORTS);
    if (await isFree(port)) ports.push(port);
  }
  return ports;
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer().once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
