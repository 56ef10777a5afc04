import { SequenceCounterClient } from '../../libraries/sequence-counter-client/client.ts';
import { generateLoad } from '../load/pacer.ts';
import type { CounterLoad } from './load.ts';

/** Number of concurrent callers waiting for a number. */
const CALLERS = 4_000;
/** A caller takes this many numbers per sample, because reading the clock costs as much as taking one. */
const NUMBERS = 16;

const { port, seconds, token } = JSON.parse(process.argv[2] ?? '') as CounterLoad;
const client = new SequenceCounterClient({ addresses: `http://127.0.0.1:${port}`, ...(token !== '' && { token }) });
const { perSecond, failed } = await generateLoad({ rate: 0, seconds }, CALLERS, async () => {
  for (let taken = 0; taken < NUMBERS; taken++) await client.next();
  return 'done';
});
process.stdout.write(`${JSON.stringify({ perSecond: perSecond * NUMBERS, failed })}\n`, () => process.exit(0));
