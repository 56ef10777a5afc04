import { Caller, type CallerOptions, ServiceError } from '@sluice/http-client';

export { ServiceError as SequenceCounterError } from '@sluice/http-client';

export interface SequenceCounterClientOptions extends CallerOptions {
  /** Name of the counter. Default: the first one of the service. */
  readonly counter?: string;
}

/** What resolves the promise of a call, or with a rejected one rejects it: nothing else is kept for a number. */
type Waiter = (number: bigint | Promise<never>) => void;

/** As many as one request may ask for. */
const MOST_NUMBERS = 1_000;
/** Enough to keep the service busy while an answer is on its way. */
const MOST_REQUESTS = 4;
const MOST_WAITING = 100_000;

/** Numbers of one answer. A service older than this client knows no ranges, and lists them. */
type NextAnswer =
  | { readonly values: readonly string[] }
  | { readonly ranges: readonly { readonly first: string; readonly count: number }[]; readonly step: string };

/**
 * Takes numbers from a counter. Calls that come at the same moment share a request, and a request whose answer was lost is sent again. All calls
 * reject with a SequenceCounterError.
 */
export class SequenceCounterClient {
  private readonly caller: Caller;
  private readonly counter: string | undefined;
  private waiting: Waiter[] = [];
  private underWay = 0;
  private isScheduled = false;

  constructor(options: SequenceCounterClientOptions) {
    this.caller = new Caller(options);
    this.counter = options.counter;
  }

  /**
   * A number that nobody else gets; larger than all that were answered before this call, if the counter orders them. More than 100,000 calls at
   * once are rejected with SLUICE_OVERLOADED.
   */
  next(): Promise<bigint> {
    return new Promise((resolve, reject) => {
      if (this.waiting.length >= MOST_WAITING) {
        reject(new ServiceError('SLUICE_OVERLOADED', 0, `${MOST_WAITING} calls wait for a number already.`));
        return;
      }
      this.waiting.push(resolve);
      if (this.isScheduled) return;
      this.isScheduled = true;
      // After what is about to run already, which may ask for more.
      queueMicrotask(() => {
        this.isScheduled = false;
        this.send();
      });
    });
  }

  /** 1 to 1,000 numbers, ascending, all or none. */
  take(count: number): Promise<readonly bigint[]> {
    return this.numbersFor(crypto.randomUUID(), count);
  }

  /**
   * The numbers for something that has a name of its own, such as `order-4711`. From a counter with `ordering: Gapless` they are the same whenever they are
   * asked for, also by another process. The key has 1 to 200 printable characters without spaces.
   */
  async numbersFor(key: string, count = 1): Promise<readonly bigint[]> {
    const body = { count, ...(this.counter !== undefined && { counter: this.counter }) };
    const headers = { 'idempotency-key': key, prefer: 'return=minimal' };
    return numbersOf(await this.caller.call<NextAnswer>({ method: 'POST', path: '/v1/next', headers, body }));
  }

  private send(): void {
    while (this.waiting.length > 0 && this.underWay < MOST_REQUESTS) {
      const batch = this.waiting.slice(0, MOST_NUMBERS);
      this.waiting = this.waiting.slice(MOST_NUMBERS);
      this.underWay += 1;
      void this.serve(batch).then(() => {
        this.underWay -= 1;
        this.send();
      });
    }
  }

  private async serve(batch: readonly Waiter[]): Promise<void> {
    try {
      const numbers = await this.take(batch.length);
      for (let index = 0; index < batch.length; index++) batch[index]?.(numbers[index] as bigint);
    } catch (error) {
      const rejected = Promise.reject(error);
      for (const resolve of batch) resolve(rejected);
    }
  }
}

function numbersOf(answer: NextAnswer): bigint[] {
  if ('values' in answer) return answer.values.map(BigInt);
  const step = BigInt(answer.step);
  const numbers: bigint[] = [];
  for (const { first, count } of answer.ranges) {
    let number = BigInt(first);
    for (let left = count; left > 0; left--) {
      numbers.push(number);
      number += step;
    }
  }
  return numbers;
}
