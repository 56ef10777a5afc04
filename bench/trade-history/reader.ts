// Reads the history at a fixed rate. It is a separate process, so that the order book cannot delay its clock.
import { type HttpLoad, runHttpLoad } from '../load/http.ts';

const PATHS = ['fills', 'orders', 'positions', 'candles?symbol=BTC-EUR&interval=1m', 'ticker?symbol=BTC-EUR'];

let sent = 0;
const figures = await runHttpLoad(JSON.parse(process.argv[2] ?? '') as HttpLoad, (index) => ({
  next: () =>
    `GET /v1/history/${PATHS[sent++ % PATHS.length]} HTTP/1.1\r\nhost: localhost\r\nsluice-account: trader-${index}\r\n\r\n`,
}));
process.stdout.write(`${JSON.stringify(figures)}\n`, () => process.exit(0));
