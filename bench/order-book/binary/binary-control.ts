import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createRateLimit } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger, createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import { instantLog } from '../../../test-harness/order-book-verification/instant-log.ts';
import { Admission } from '../../../workloads/order-book/admission/admission.ts';
import { FRAME_BYTES } from '../../../workloads/order-book/api/binary/command-frame.ts';
import { encodeWelcome, readHello } from '../../../workloads/order-book/api/binary/hello.ts';
import { startBinaryListener } from '../../../workloads/order-book/api/binary/listener.ts';
import { RESPONSE_BYTES, RESULT } from '../../../workloads/order-book/api/binary/response-frame.ts';
import { Exchange } from '../../../workloads/order-book/exchange/exchange.ts';
import { RECORD_BYTES, RESULT_BYTES } from '../../../workloads/order-book/exchange/record.ts';
import { Sequencer } from '../../../workloads/order-book/log/sequencer.ts';
import { orderBookMetrics } from '../../../workloads/order-book/metrics.ts';

const SYMBOL = { name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' };
const MAX_PENDING = 20_000;

/**
 * Starts a server that only returns one result frame per command frame. It measures the cost of the kernel, node:net
 * and the client.
 */
async function startEcho(): Promise<number> {
  const answers = Buffer.alloc(1 << 20);
  for (let at = 0; at < answers.length; at += RESPONSE_BYTES) answers[at] = RESULT;
  const symbols = [{ ...SYMBOL, number: 0, trading: true }];
  const welcome = encodeWelcome({ window: 4_096, commandsPerSecond: 1_000_000, symbols });
  const greet = (socket: Socket): void => {
    let left = 0;
    socket.setNoDelay(true);
    socket.once('data', (hello) => {
      const read = readHello(hello);
      if (read === undefined || 'code' in read) throw new Error('the load generator sent an invalid handshake');
      socket.write(welcome);
      socket.on('data', (chunk) => {
        left += chunk.length;
        const frames = Math.floor(left / FRAME_BYTES);
        left -= frames * FRAME_BYTES;
        socket.write(answers.subarray(0, frames * RESPONSE_BYTES));
      });
    });
  };
  const server = createServer(greet);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return (server.address() as AddressInfo).port;
}

/** An exchange that accepts every command without processing it. */
class IdleExchange extends Exchange {
  private readonly nothing = new Uint8Array(MAX_PENDING * RESULT_BYTES);

  override applyRecords(records: Uint8Array): Uint8Array {
    return this.nothing.subarray(0, (records.length / RECORD_BYTES) * RESULT_BYTES);
  }
}

/** Starts the real binary listener and sequencer, without a journal or a matching engine. */
async function startPort(): Promise<number> {
  const exchange = new IdleExchange();
  const sequencer = new Sequencer({ exchange, log: instantLog, maxPending: MAX_PENDING });
  await sequencer.submit({ kind: 'symbol', ...SYMBOL });
  const registry = createRegistry();
  const admission = new Admission({
    clock: systemClock,
    exchange,
    sequencer,
    listed: new Set([SYMBOL.name]),
    rateLimit: createRateLimit(systemClock, 10_000_000),
    maxOpenOrders: 10_000_000,
    rejection: () => undefined,
    metrics: createMetrics(orderBookMetrics, registry),
  });
  const listener = await startBinaryListener({
    host: '127.0.0.1',
    port: 0,
    log: createLogger('control', 'silent'),
    admission,
    maxPending: MAX_PENDING,
    registry,
    auth: undefined,
  });
  return listener.port;
}

/** Starts one of the control servers of `make bench-binary` and prints its port. */
console.log(await (process.argv[2] === 'echo' ? startEcho() : startPort()));
