import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { imageSources } from '../../hack/build/images/sources.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { type Program, startProgram } from './program.ts';

/** Memory limits of the containers in MiB, as set in the manifests. */
const limits = { book: 512, 'sequence-counter': 256, issuer: 256, operator: 512 } as const;
const http = (name: string, port: number, path: string) => ({ name, protocol: 'http', port, path }) as const;

const SYMBOLS = `symbols: [{name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001"}]
limits: {ordersPerSecondPerAccount: 1000000, maxOrdersPerAccount: 1000000}
`;

async function orderBook(): Promise<Program> {
  const [port = 0, admin = 0, binary = 0] = await freePorts(3);
  const ports = ['--port', port, '--admin-port', admin, '--binary-port', binary].map(String);
  const program = await startProgram({
    name: 'order-book',
    source: imageSources['order-book'],
    limitMB: limits.book,
    flags: (folder) => {
      const symbols = join(folder, 'symbols.yaml');
      writeFileSync(symbols, SYMBOLS);
      return ['--symbols', symbols, '--data', join(folder, 'data'), ...ports];
    },
    targets: [
      http('http', port, '/v1/depth?symbol=BTC-EUR&limit=5000'),
      http('openapi', port, '/openapi.json'),
      { name: 'websocket', protocol: 'websocket', port, path: '/ws/btceur@depth' },
      { name: 'binary', protocol: 'binary', port: binary, path: '' },
      http('admin', admin, '/metrics'),
    ],
    probes: [
      `http://127.0.0.1:${admin}/healthz`,
      `http://127.0.0.1:${admin}/readyz`,
      `http://127.0.0.1:${port}/v1/symbols`,
      `binary://127.0.0.1:${binary}`,
    ],
  });
  await fill(port);
  return program;
}

/** Fills the order book with enough price levels to make the depth response large. */
async function fill(port: number): Promise<void> {
  for (let from = 0; from < 4_000; from += 50) {
    await Promise.all(
      Array.from({ length: 50 }, async (_, index) => {
        const price = `${100 + (from + index) / 100}`;
        const body = JSON.stringify({ symbol: 'BTC-EUR', side: 'sell', price, quantity: '1' });
        const headers = { 'content-type': 'application/json' };
        const response = await fetch(`http://127.0.0.1:${port}/v1/orders`, { method: 'POST', headers, body });
        await response.arrayBuffer();
      }),
    );
  }
}

/** Starts a program with one API port and one admin port. */
async function httpService(name: 'sequence-counter' | 'issuer', flags: (folder: string) => string[]): Promise<Program> {
  const [port = 0, admin = 0] = await freePorts(2);
  return startProgram({
    name,
    source: imageSources[name],
    limitMB: limits[name],
    flags: (folder) => [...flags(folder), '--port', `${port}`, '--admin-port', `${admin}`],
    targets: [http('http', port, '/openapi.json'), http('admin', admin, '/metrics')],
    probes: [
      `http://127.0.0.1:${admin}/healthz`,
      `http://127.0.0.1:${admin}/readyz`,
      `http://127.0.0.1:${port}/openapi.json`,
    ],
  });
}

async function operator(): Promise<Program> {
  const [port = 0] = await freePorts(1);
  return startProgram({
    name: 'operator-admin',
    source: { ...imageSources.operator, entry: 'test-harness/port-abuse/operator-port.ts' },
    limitMB: limits.operator,
    flags: () => [`${port}`],
    targets: [http('admin', port, '/metrics')],
    probes: [`http://127.0.0.1:${port}/healthz`, `http://127.0.0.1:${port}/readyz`],
  });
}

/** A start function for each program that listens on a port. */
export const programs: Readonly<Record<string, () => Promise<Program>>> = {
  'order-book': orderBook,
  'sequence-counter': () => httpService('sequence-counter', (folder) => ['--data', join(folder, 'data')]),
  issuer: () => httpService('issuer', () => []),
  'operator-admin': operator,
};
