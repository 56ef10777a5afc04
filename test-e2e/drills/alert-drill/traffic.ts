/** The program of the drill's client pod. It sends light traffic to the Services in `TARGETS`, and ignores failures. */
import { setTimeout as pause } from 'node:timers/promises';
import type { KindName } from '@sluice/api';

const PAUSE_MS = 1_000;
/** Longer than an order book holds a request during a failover, so that the book gets to respond with an error. */
const TIMEOUT_MS = 10_000;
/** An open connection would keep an old pod draining. */
const headers = { connection: 'close', 'content-type': 'application/json' };

const requests: Record<KindName, (count: number) => RequestInit & { readonly path: string }> = {
  AppDeployment: () => ({ path: '/' }),
  SequenceCounter: () => ({ path: '/v1/next', method: 'POST', body: '{}' }),
  OrderBook: (count) => {
    const order = {
      symbol: 'BTC-EUR',
      side: count % 2 ? 'buy' : 'sell',
      price: `${100 + (count % 5)}`,
      quantity: '0.5',
    };
    return { path: '/v1/orders', method: 'POST', body: JSON.stringify(order) };
  },
};

async function sendRequests(kind: KindName, url: string): Promise<never> {
  for (let count = 0; ; count++) {
    const { path, ...request } = requests[kind](count);
    await fetch(url + path, { ...request, headers, signal: AbortSignal.timeout(TIMEOUT_MS) })
      .then((response) => response.text())
      .catch(() => undefined);
    await pause(PAUSE_MS);
  }
}

const targets: { kind: KindName; url: string }[] = JSON.parse(process.env.TARGETS ?? '[]');
console.log(JSON.stringify({ targets }));
await Promise.all(targets.map(({ kind, url }) => sendRequests(kind, url)));
