import { portForward } from './cluster.ts';

export interface BookClient {
  /** Resolves to the order ID, or to the error code if the order is rejected. */
  place(price: string): Promise<string>;
  depth(levels?: number): Promise<unknown>;
  sequence(): Promise<number>;
}

/** Runs `body` with a client that is connected to the Service of the OrderBook named `book`. */
export async function withClient<T>(
  namespace: string,
  book: string,
  body: (client: BookClient) => Promise<T>,
): Promise<T> {
  const { url, stop } = await portForward(namespace, `svc/${book}`, 8080);
  const get = async (path: string): Promise<Record<string, unknown>> => (await fetch(url + path)).json() as never;
  try {
    return await body({
      place: async (price) => {
        const order = { symbol: 'BTC-EUR', side: 'buy', price, quantity: '0.5' };
        const headers = { 'content-type': 'application/json' };
        const answer = await fetch(`${url}/v1/orders`, { method: 'POST', headers, body: JSON.stringify(order) });
        const { id, code } = (await answer.json()) as { id?: string; code: string };
        return id ?? code;
      },
      depth: (levels = 100) =>
        get(`/v1/depth?symbol=BTC-EUR&limit=${levels}`).then(({ bids, asks }) => ({ bids, asks })),
      sequence: async () => Number((await get('/v1/status')).sequence),
    });
  } finally {
    stop();
  }
}
