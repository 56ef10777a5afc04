import { type Fetch, lightFetch, type Reply } from './light-fetch.ts';

export type { Fetch, Reply };

export interface CallerOptions {
  /** Where the service answers, such as `http://spot:8080`. Of several, the next one is tried when one fails. */
  readonly addresses: string | readonly string[];
  /** Bearer token, or what gets one for each request. */
  readonly token?: string | (() => string | Promise<string>);
  /** Milliseconds in which a call goes on trying. Default 30,000: longer than any fail-over takes. */
  readonly patienceMs?: number;
  /** Milliseconds after which one request counts as lost. Default 5,000. */
  readonly timeoutMs?: number;
  /** What sends a request, such as a `fetch` with a proxy or authorities of its own. */
  readonly fetch?: Fetch;
}

/** The service rejected the request, or nobody answered within the patience of the client. */
export class ServiceError extends Error {
  override readonly name = 'ServiceError';
  /** `SLUICE_…`, for programs; `SLUICE_UNREACHABLE` when nobody answered. */
  readonly code: string;
  /** HTTP status; 0 when nobody answered. */
  readonly status: number;

  constructor(code: string, status: number, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
    this.status = status;
  }
}

export interface Call {
  readonly method: 'GET' | 'POST' | 'PATCH' | 'PUT' | 'DELETE';
  readonly path: string;
  readonly body?: object;
  readonly headers?: Readonly<Record<string, string>>;
}

const FIRST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 1_000;
/** Worth another try: the request was late, or the service is busy, changes its leader, or starts. */
const PASSING: ReadonlySet<number> = new Set([408, 429, 502, 503, 504]);
/** Of those, what says that nothing was done. */
const NOT_TAKEN: ReadonlySet<string> = new Set([
  'SLUICE_NOT_LEADER',
  'SLUICE_STOPPING',
  'SLUICE_OVERLOADED',
  'SLUICE_DISK_FULL',
  'SLUICE_RATE_LIMITED',
  'SLUICE_REQUEST_TIMEOUT',
]);

/** What came of one try. */
interface Failure {
  readonly error: ServiceError;
  /** Another try may end well. */
  readonly isPassing: boolean;
  /** The service may have done what it was asked for. */
  readonly isUnsure: boolean;
}

/** Sends a request again until it is answered, to one address after the other. */
export class Caller {
  private readonly options: CallerOptions;
  private readonly addresses: readonly string[];
  private readonly onResponse: (response: Reply) => void;
  /** The address that answered last. */
  private current = 0;

  /** `onResponse` is told of each answer, also of rejections. */
  constructor(options: CallerOptions, onResponse: (response: Reply) => void = () => undefined) {
    this.options = options;
    this.onResponse = onResponse;
    this.addresses = [options.addresses].flat().map((address) => address.replace(/\/$/, ''));
    if (this.addresses.length === 0) throw new RangeError('a client needs an address');
  }

  /**
   * Resolves to the body of the answer, and rejects with a ServiceError. `done`: what an earlier try came to whose answer was lost; asked when
   * a later one is rejected.
   */
  async call<T>(request: Call, done?: () => Promise<T | undefined>): Promise<T> {
    const until = performance.now() + (this.options.patienceMs ?? 30_000);
    /** Of the last try that may have been done. */
    let unsure: ServiceError | undefined;
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(LONGEST_PAUSE_MS, pauseMs * 2)) {
      const tried = this.current;
      const answer = await this.attempt(request);
      if (typeof answer === 'string') return JSON.parse(answer) as T;
      const { error, isPassing, isUnsure } = answer;
      const earlier = unsure !== undefined && !isPassing ? await done?.() : undefined;
      if (earlier !== undefined) return earlier;
      if (!isPassing) throw error;
      if (isUnsure) unsure = error;
      // "Not taken" would be true of the last try only.
      if (performance.now() > until) throw unsure ?? error;
      // Calls that fail together go on by one address, and not all the way round to the same.
      if (this.current === tried) this.current = (tried + 1) % this.addresses.length;
      const wait = pauseMs * (0.5 + Math.random());
      await new Promise((resolve) => setTimeout(resolve, wait));
    }
  }

  /** Resolves to the body of a good answer. One that breaks off behind its head is as lost as one that never began. */
  private async attempt(request: Call): Promise<string | Failure> {
    try {
      const answer = await this.send(request);
      if (answer.ok) return await answer.text();
      const error = await rejectionOf(answer);
      return { error, isPassing: PASSING.has(answer.status), isUnsure: !NOT_TAKEN.has(error.code) };
    } catch (cause) {
      const sentence = `Nobody answers at ${this.addresses.join(', ')}: ${(cause as Error).message}`;
      return { error: new ServiceError('SLUICE_UNREACHABLE', 0, sentence, { cause }), isPassing: true, isUnsure: true };
    }
  }

  private async send({ method, path, body, headers }: Call): Promise<Reply> {
    const { token, timeoutMs = 5_000, fetch = lightFetch } = this.options;
    const bearer = typeof token === 'function' ? await token() : token;
    const response = await fetch(`${this.addresses[this.current]}${path}`, {
      method,
      headers: {
        ...(body !== undefined && { 'content-type': 'application/json' }),
        ...(bearer !== undefined && { authorization: `Bearer ${bearer}` }),
        ...headers,
      },
      ...(body !== undefined && { body: JSON.stringify(body) }),
      signal: AbortSignal.timeout(timeoutMs),
    });
    this.onResponse(response);
    return response;
  }
}

async function rejectionOf(response: Reply): Promise<ServiceError> {
  const { status } = response;
  const body = (await response
    .text()
    .then(JSON.parse)
    .catch(() => ({}))) as { code?: string; detail?: string; title?: string };
  const message = body.detail ?? body.title ?? `the service answered ${status}`;
  return new ServiceError(body.code ?? `HTTP_${status}`, status, message);
}
