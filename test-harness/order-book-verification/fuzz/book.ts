import { createRateLimit } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import { createLogger, createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import { Admission } from '../../../workloads/order-book/admission/admission.ts';
import { Exchange } from '../../../workloads/order-book/exchange/exchange.ts';
import { Sequencer } from '../../../workloads/order-book/log/sequencer.ts';
import { orderBookMetrics } from '../../../workloads/order-book/metrics.ts';
import { instantLog } from '../instant-log.ts';

export const SYMBOL = { name: 'BTC-EUR', tickSize: '0.05', lotSize: '0.003' } as const;
const START_MS = Date.UTC(2027, 0, 1);
/** Maximum open orders per account. The kill switch cancels them between inputs. */
const MAX_ORDERS = 1_000;

/**
 * An in-memory order book for fuzzing both protocols. It uses production code except for the disk, network and clock.
 */
export type FuzzBook = Awaited<ReturnType<typeof openFuzzBook>>;

export async function openFuzzBook() {
  let elapsed = 0;
  const clock: Clock = {
    now: () => START_MS,
    // The clock advances by a second each time it is read, so the rate limit never applies.
    monotonic: () => {
      elapsed += 1_000;
      return elapsed;
    },
    setTimer: () => () => undefined,
  };
  const exchange = new Exchange();
  const sequencer = new Sequencer({ exchange, log: instantLog, maxPending: 10_000 });
  const registry = createRegistry();
  const log = createLogger('fuzz', 'silent');
  await sequencer.submit({ kind: 'symbol', ...SYMBOL });

  /** Resets the state between inputs: no open orders, no remembered client order IDs, and the same last price. */
  function clear(): void {
    const apply = exchange.apply.bind(exchange);
    for (const blocked of [true, false]) apply({ kind: 'kill', timeMs: START_MS, account: 'fuzz', blocked }, 1);
    for (const [account, side] of [
      ['maker', 0],
      ['taker', 1],
    ] as const) {
      const terms = { type: 'limit', timeInForce: 'GTC', postOnly: false, price: 1_000, quantity: 1 } as const;
      const command = {
        kind: 'place',
        timeMs: START_MS,
        account,
        clientOrderId: '',
        symbol: SYMBOL.name,
        side,
      } as const;
      apply({ ...command, ...terms }, 1);
    }
    for (const closedOrdersKept of [0, 64]) {
      apply({ kind: 'limits', maxOrdersPerAccount: MAX_ORDERS, closedOrdersKept }, 1);
    }
  }

  clear();
  const admission = new Admission({
    clock,
    exchange,
    sequencer,
    metrics: createMetrics(orderBookMetrics, registry),
    listed: new Set<string>([SYMBOL.name]),
    rateLimit: createRateLimit(clock, 1_000_000),
    maxOpenOrders: MAX_ORDERS,
    rejection: () => undefined,
  });
  return { clock, log, registry, exchange, sequencer, admission, clear };
}
