/**
 * The program of a client pod that never retries. It posts to the URLs in `URLS` in turn, a bid with a new price each
 * time, and prints everything that was acknowledged when the file `END` exists.
 */
import { existsSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';

export interface ClientRecord {
  readonly acknowledged: number;
  /** The number of failed requests, by error code. */
  readonly failures: Readonly<Record<string, number>>;
  /** The price, and the order ID or number, of each acknowledged request. Present only in the last line. */
  readonly results?: readonly (readonly [price: number, id: string])[];
}

const { URLS = '', END = '', PAUSE_MS = '100' } = process.env;
const urls = URLS.split(',');
const results: [number, string][] = [];
const failures: Record<string, number> = {};

async function post(url: string, price: number): Promise<string | undefined> {
  const bid = { symbol: 'BTC-EUR', side: 'buy', price: String(price), quantity: '1' };
  const response = await fetch(url, {
    method: 'POST',
    // A new connection for each request shows whether the Service still routes to a pod that has stopped listening.
    headers: { 'content-type': 'application/json', connection: 'close' },
    body: JSON.stringify(url.endsWith('/orders') ? bid : {}),
    signal: AbortSignal.timeout(30_000),
  });
  const { id, value = id, code = 'no result' } = (await response.json()) as Record<string, string | undefined>;
  if (value === undefined) return code;
  results.push([price, value]);
  return undefined;
}

const inFlight = new Set<Promise<void>>();
const printing = setInterval(() => console.log(JSON.stringify({ acknowledged: results.length, failures })), 1_000);
for (let price = 1; !existsSync(END); price++) {
  const request = post(urls[price % urls.length] ?? '', price)
    .catch((error: Error) => (error.cause as NodeJS.ErrnoException | undefined)?.code ?? error.name)
    .then((failure) => {
      if (failure !== undefined) failures[failure] = (failures[failure] ?? 0) + 1;
      inFlight.delete(request);
    });
  inFlight.add(request);
  await setTimeout(Number(PAUSE_MS));
}
await Promise.all(inFlight);
clearInterval(printing);
console.log(JSON.stringify({ acknowledged: results.length, failures, results } satisfies ClientRecord));
