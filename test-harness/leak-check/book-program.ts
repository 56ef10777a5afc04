/** An order book with a replicated log, publishing and a peer port for its backup, as in a pod but without Leases. */
import { type AuthConfig, createProcessKey } from '@sluice/kit';
import { createLogger } from '@sluice/runtime/telemetry';
import { startTestBook } from '../../workloads/order-book/service/testing/test-book.ts';

export interface BookProgramSettings {
  readonly directory: string;
  readonly logSocket: string;
  readonly peerPort: number;
  readonly brokerUrl: string;
  readonly auth: AuthConfig;
}

export interface StartedBook {
  readonly address: string;
  readonly binaryPort: number;
  readonly adminPort: number;
  /** The SHA-256 hash of the TLS public key of the order book's peer port. */
  readonly pin: string;
}

const { directory, logSocket, peerPort, brokerUrl, auth } = JSON.parse(process.argv[2] ?? '') as BookProgramSettings;
const key = createProcessKey('spot-0');
const {
  address,
  binaryPort = 0,
  adminPort = 0,
} = await startTestBook({
  log: createLogger('book', 'error'),
  config: {
    symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
    limits: { maxOrdersPerAccount: 1_000, ordersPerSecondPerAccount: 1_000_000 },
  },
  store: { directory, snapshotEvery: 2_000 },
  member: {
    logSocket,
    peers: { keys: { ...key, isPeer: () => false, isReader: () => true }, port: peerPort, hostOf: () => '127.0.0.1' },
  },
  publish: {
    target: {
      ...{ url: brokerUrl, subject: 'trades', credentialsFile: undefined, caFile: undefined },
      ...{ replicas: 1, maxBytes: 1 << 24, maxTrades: 10_000 },
    },
    maxOutboxBytes: 1 << 28,
    keepBytes: 0,
  },
  adminPort: 0,
  binary: { port: 0 },
  ...{ maxPending: 1_000, maxOpenOrders: 1_000, auth },
});
const response: StartedBook = { address, binaryPort, adminPort, pin: key.pin };
process.send?.({ response });
