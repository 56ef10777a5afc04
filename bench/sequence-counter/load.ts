import { type HttpLoad, runHttpLoad } from '../load/http.ts';

export interface CounterLoad extends HttpLoad {
  /** Bearer token, or an empty string for none. */
  readonly token: string;
  /** How many series of the family `invoices` the requests are spread over. By default, they use the default counter. */
  readonly series?: number | undefined;
}

/** Every request has a unique idempotency key, which `Gapless` ordering requires. The other servers ignore it. */
const load = JSON.parse(process.argv[2] ?? '') as CounterLoad;
const authorization = load.token === '' ? '' : `authorization: Bearer ${load.token}\r\n`;
const head = `POST /v1/next HTTP/1.1\r\nhost: 127.0.0.1:${load.port}\r\n${authorization}prefer: handling=lenient\r\nidempotency-key: `;
const run = process.pid.toString(36);
const MONTHS = 24;
/** A prime stride visits every series, with a different tenant in each request. */
const STRIDE = 7_919;
let position = 0;

function bodyWithHeaders(): string {
  if (load.series === undefined) return 'content-length: 0\r\n\r\n';
  position = (position + STRIDE) % load.series;
  const body = `{"counter":"invoices","series":"tenant-${Math.floor(position / MONTHS)}/month-${position % MONTHS}"}`;
  return `content-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
}

const figures = await runHttpLoad(load, (index) => {
  let asked = 0;
  return { next: () => `${head}${run}-${index}-${asked++}\r\n${bodyWithHeaders()}` };
});
process.stdout.write(`${JSON.stringify(figures)}\n`, () => process.exit(0));
