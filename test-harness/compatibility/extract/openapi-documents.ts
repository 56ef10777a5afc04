import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createHealth, createService, type ShutdownStep } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { addIssuerRoutes } from '../../../workloads/issuer/issuer.ts';
import { loadSigningKey } from '../../../workloads/issuer/signing-key.ts';
import { startBook } from '../../../workloads/order-book/service/book-service.ts';
import { createCounterService } from '../../../workloads/sequence-counter/counter-service.ts';
import type { NumberBook } from '../../../workloads/sequence-counter/gapless/register.ts';
import type { NumberSource } from '../../../workloads/sequence-counter/number-source.ts';
import { createApp } from '../../../workloads/trade-history/api/app.ts';
import { Database } from '../../../workloads/trade-history/store/database.ts';
import type { OpenApiDocument } from './routes.ts';

const version = '1.0.0';
const host = '127.0.0.1';
const log = createLogger('compatibility', 'silent');
/**
 * A placeholder public key that enables authentication, so that the OpenAPI documents include scopes. No private key
 * exists for it.
 */
const auth = {
  jwt: {
    issuer: 'https://issuer.example',
    audience: 'compatibility',
    jwks: { keys: [{ kty: 'OKP', crv: 'Ed25519', x: 'A'.repeat(43), kid: 'none' }] },
  },
};

/** Runs each HTTP service inside this process, on a free loopback port, and reads its `/openapi.json`. */
export async function readOpenApiDocuments(): Promise<Record<string, OpenApiDocument>> {
  return {
    'order-book': await readOrderBookDocument(),
    'sequence-counter': await ofCounter(),
    'trade-history': await ofHistory(),
    issuer: await ofIssuer(),
  };
}

/** Starts an order book with authentication enabled and returns its OpenAPI document. */
export async function readOrderBookDocument(): Promise<OpenApiDocument> {
  const directory = mkdtempSync(join(tmpdir(), 'sluice-compatibility-'));
  try {
    const service = await startBook({
      version,
      clock: systemClock,
      log,
      config: {
        symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
        limits: { maxOrdersPerAccount: 1, ordersPerSecondPerAccount: 1 },
      },
      store: { directory: join(directory, 'data') },
      host,
      port: 0,
      maxPending: 10,
      maxOpenOrders: 1,
      auth,
    });
    return await readAndStop(service.address, service.stopSteps);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

async function ofCounter(): Promise<OpenApiDocument> {
  const unused = (): never => {
    throw new Error('The counter of the compatibility check serves only its OpenAPI document.');
  };
  const source: NumberSource = {
    waiting: 0,
    hasReadLedger: true,
    storeError: undefined,
    // Setting `book`, the store of issued numbers, makes the service add the routes of gapless counters.
    book: {} as NumberBook,
    start: () => undefined,
    next: unused,
    view: unused,
    stopSteps: (service) => [service],
  };
  const counters = [{ name: 'default', start: 1n, step: 1n }];
  const service = createCounterService({ version, log, counters, source: () => source, auth });
  return readAndStop(await service.listen(0, host), service.stopSteps(0));
}

async function ofHistory(): Promise<OpenApiDocument> {
  // The database is connected on first use.
  const database = new Database({ url: async () => '', schema: 'unused', log, timeoutMs: 1 });
  const service = { version, log, registry: createRegistry(), health: createHealth(), requestsPerSecond: 1 };
  const app = createApp({ ...service, clock: systemClock, database });
  return readAndStop(await app.listen({ port: 0, host }), [{ name: 'service', run: () => app.close() }]);
}

async function ofIssuer(): Promise<OpenApiDocument> {
  const app = createService({ name: 'issuer', version, log, registry: createRegistry(), health: createHealth() });
  addIssuerRoutes(app, { issuer: auth.jwt.issuer, key: await loadSigningKey(undefined) });
  return readAndStop(await app.listen({ port: 0, host }), [{ name: 'service', run: () => app.close() }]);
}

async function readAndStop(address: string, stopSteps: readonly ShutdownStep[]): Promise<OpenApiDocument> {
  try {
    const response = await fetch(`${address}/openapi.json`, { headers: { connection: 'close' } });
    if (!response.ok) throw new Error(`GET ${address}/openapi.json returned status ${response.status}.`);
    return (await response.json()) as OpenApiDocument;
  } finally {
    for (const { run } of stopSteps) await run();
  }
}
