import { systemClock as clock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { bookCommand, type Flags, historyFromOptions } from '../../../../order-book/flags.ts';
import { MemberKeys } from '../../../../order-book/members/keys.ts';
import { hostOf } from '../../../../order-book/members/testing/pods.ts';
import { publishFromOptions } from '../../../../order-book/publishing/flags.ts';
import { startBook } from '../../../../order-book/service/book-service.ts';
import { readSymbols } from '../../../../order-book/service/symbols.ts';

// A member that a test can kill. The order book's own main.ts forwards to the leader only inside a pod.

const command = bookCommand('test').requiredOption('--peer-port <port>');
const flags = command.parse().opts<Flags & { peerPort: string }>();
const { host, port, maxPending, maxOpenOrders, apiKeySecret, publicMarketData, logSocket = '', keys = '' } = flags;
const config = await readSymbols(flags.symbols);
await startBook({
  ...{ host, port, maxPending, maxOpenOrders, apiKeySecret, publicMarketData, clock, config },
  version: 'test',
  log: createLogger('order-book', flags.logLevel),
  store: { directory: flags.data },
  member: { logSocket, peers: { keys: new MemberKeys(keys, 'book'), port: Number(flags.peerPort), hostOf } },
  publish: publishFromOptions(flags),
  history: historyFromOptions(flags),
  auth: config.auth === 'anonymous' ? undefined : config.auth,
});
