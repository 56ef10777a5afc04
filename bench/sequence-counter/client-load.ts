import { setTimeout as pause } from 'node:timers/promises';
import { SequenceCounterClient } from '../../workloads/sequence-counter-client/client.ts';
import { WARM_UP_SECONDS } from '../order-book/rest/http-load.ts';
import type { CounterLoad } from './load.ts';

/** Number of concurrent callers waiting for a number. */
const CALLERS = 4_000;

const { port, seconds, token } = JSON.parse(process.argv[2] ?? '') as CounterLoad;
const client = new SequenceCounterClient({ addresses: `http://127.0.0.1:${port}`, ...(token !== '' && { token }) });
let answered = 0;
/** Requests numbers in a loop. It does not read the clock, which would cost as much as getting a number. */
async function caller(): Promise<never> {
  for (;;) {
    await client.next();
    answered += 1;
  }
}
for (let index = 0; index < CALLERS; index++) void caller();
await pause(WARM_UP_SECONDS * 1_000);
const [before, begin] = [answered, performance.now()];
await pause(seconds * 1_000);
const perSecond = (1_000 * (answered - before)) / (performance.now() - begin);
process.stdout.write(`${JSON.stringify({ perSecond, failed: 0 })}\n`, () => process.exit(0));
