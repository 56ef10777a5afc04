import { Caller, type CallerOptions, type Reply, ServiceError } from '@sluice/http-client';

export { ServiceError as SequenceCounterError } from '@sluice/http-client';

export interface SequenceCounterClientOptions extends CallerOptions {
  /** The name of the counter. Default: the service's default counter. */
  readonly counter?: string;
}

/** The resolve function of a pending call, which is its only state. Passing it a rejected promise rejects the call. */
type Waiter = (number: bigint | Promise<never>) => void;

/** The most numbers that the service allows in one request. */
const MAX_NUMBERS_PER_REQUEST = 1_000;
/** The limit on concurrent requests. It is enough to keep the service busy while a response is in transit. */
const MAX_CONCURRENT_REQUESTS = 4;
const MAX_QUEUED_CALLS = 100_000;

/** The numbers in one response. The service lists each value if a proxy removes the Prefer header. */
type NextResponse =
  | { readonly values: readonly string[] }
  | { readonly ranges: readonly { readonly first: string; readonly count: number }[]; readonly step: string };

/**
 * A client for a SequenceCounter. Concurrent `next` calls share a request, and a request whose response is lost is
 * retried. Failed calls reject with a SequenceCounterError.
 */
export class SequenceCounterClient {
  private readonly caller: Caller;
  private readonly counter: string | undefined;
  private waiting: Waiter[] = [];
  private inFlight = 0;
  private isScheduled = false;

  constructor(options: SequenceCounterClientOptions) {
    this.caller = new Caller(options);
    this.counter = options.counter;
  }

  /**
   * Resolves to a unique number. If the counter guarantees ordering, it is greater than every number returned before
   * this call. Rejects with SLUICE_OVERLOADED if 100,000 calls are already queued.
   */
  next(): Promise<bigint> {
    return new Promise((resolve, reject) => {
      if (this.waiting.length >= MAX_QUEUED_CALLS) {
        reject(
          new ServiceError(
            'SLUICE_OVERLOADED',
            0,
            `${MAX_QUEUED_CALLS} calls to next() are already queued, which is the limit. Wait for some of them to finish.`,
          ),
        );
        return;
      }
      this.waiting.push(resolve);
      if (this.isScheduled) return;
      this.isScheduled = true;
      // Defer sending, so that code that is already scheduled can add its calls to the batch.
      queueMicrotask(() => {
        this.isScheduled = false;
        this.send();
      });
    });
  }

  /** Requests `count` numbers, from 1 to 1,000, in ascending order. It gets either all of them or none. */
  take(count: number): Promise<readonly bigint[]> {
    // The key keeps a retry from leaving a gap in a Gapless counter. Any other counter may ignore it.
    return this.request(crypto.randomUUID(), 'lenient', count);
  }

  /**
   * Requests numbers with an idempotency key, such as `order-4711`. A counter with `ordering: Gapless` always returns
   * the same numbers for the same key, even to another process. The key must have 1 to 200 printable characters without
   * spaces. Any other counter rejects the call with SLUICE_KEY_UNSUPPORTED. If the counter is a family,
   * `series` names the series, such as `acme/2027-01`.
   */
  numbersFor(key: string, count = 1, series?: string): Promise<readonly bigint[]> {
    return this.request(key, 'strict', count, series);
  }

  private async request(
    key: string,
    handling: 'strict' | 'lenient',
    count: number,
    series?: string,
  ): Promise<bigint[]> {
    const body = { count, counter: this.counter, series };
    const headers = { 'idempotency-key': key, prefer: `return=minimal, handling=${handling}` };
    let isKeyIgnored = false;
    const onSuccess = (reply: Reply): void => {
      isKeyIgnored = reply.headers.get('sluice-ignored')?.includes('idempotency-key') === true;
    };
    const response = await this.caller.call<NextResponse>({
      method: 'POST',
      path: '/v1/next',
      headers,
      body,
      onSuccess,
    });
    if (!isKeyIgnored || handling === 'lenient') return numbersOf(response);
    const message =
      'The counter did not record the key, because its ordering is not Gapless yet. Set ordering: Gapless and wait for the rollout, or call take().';
    throw new ServiceError('SLUICE_KEY_UNSUPPORTED', 0, message);
  }

  private send(): void {
    while (this.waiting.length > 0 && this.inFlight < MAX_CONCURRENT_REQUESTS) {
      const batch = this.waiting.slice(0, MAX_NUMBERS_PER_REQUEST);
      this.waiting = this.waiting.slice(MAX_NUMBERS_PER_REQUEST);
      this.inFlight += 1;
      void this.serve(batch).then(() => {
        this.inFlight -= 1;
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

function numbersOf(response: NextResponse): bigint[] {
  if ('values' in response) return response.values.map(BigInt);
  const step = BigInt(response.step);
  const numbers: bigint[] = [];
  for (const { first, count } of response.ranges) {
    let number = BigInt(first);
    for (let left = count; left > 0; left--) {
      numbers.push(number);
      number += step;
    }
  }
  return numbers;
}
