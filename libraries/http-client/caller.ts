import { type Fetch, lightFetch, type Reply } from './light-fetch.ts';
import { addressProblem, headerProblem } from './local-problems.ts';

export type { Fetch, Reply };

export interface CallerOptions {
  /** Base URL of the service, such as `http://spot:8080`. With several URLs, the client fails over to the next one. */
  readonly addresses: string | readonly string[];
  /** Bearer token, or a function that returns one for each request. */
  readonly token?: string | (() => string | Promise<string>);
  /** How long a call keeps retrying, in ms. Default 30,000, which is longer than any failover takes. */
  readonly retryTimeoutMs?: number;
  /** Timeout of a single request in ms. Default 5,000. */
  readonly timeoutMs?: number;
  /** Function that sends a request, such as a `fetch` configured with a proxy or custom CA certificates. */
  readonly fetch?: Fetch;
}

/** The service rejected the request, or did not respond within `retryTimeoutMs`. */
export class ServiceError extends Error {
  override readonly name = 'ServiceError';
  /** Machine-readable `SLUICE_…` code; `SLUICE_UNREACHABLE` if there was no response. */
  readonly code: string;
  /** HTTP status; 0 if there was no response. */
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
  /** Returns further headers for each attempt, given the body as it is sent. */
  readonly sign?: ((body: string | undefined) => Promise<Readonly<Record<string, string>>>) | undefined;
  /** Set if a second attempt could have a second effect. The call then fails as soon as its outcome is unknown. */
  readonly isUnrepeatable?: boolean;
  /** Called with the successful response, before its body is read. */
  readonly onSuccess?: (response: Reply) => void;
}

const FIRST_PAUSE_MS = 50;
const MAX_PAUSE_MS = 1_000;
/** Retryable statuses: the request timed out, or the service is overloaded, changing its leader or starting. */
const RETRYABLE_STATUSES: ReadonlySet<number> = new Set([408, 429, 502, 503, 504]);
/** Retryable error codes that guarantee that the request had no effect. */
const NO_EFFECT_CODES: ReadonlySet<string> = new Set([
  'SLUICE_NOT_LEADER',
  'SLUICE_STOPPING',
  'SLUICE_OVERLOADED',
  'SLUICE_DISK_FULL',
  'SLUICE_RATE_LIMITED',
  'SLUICE_REQUEST_TIMEOUT',
]);

/** The outcome of a failed attempt. */
interface Failure {
  readonly error: ServiceError;
  /** Whether a retry may succeed. */
  readonly isRetryable: boolean;
  /** Whether the service may have executed the request. */
  readonly isAmbiguous: boolean;
}

/** Retries a request until it gets a final response, rotating through the addresses. */
export class Caller {
  private readonly options: CallerOptions;
  private readonly addresses: readonly string[];
  private readonly onResponse: (response: Reply) => void;
  /** Index of the address in use. It advances only after a failure. */
  private current = 0;

  /** `onResponse` is called for every response, including error responses. */
  constructor(options: CallerOptions, onResponse: (response: Reply) => void = () => undefined) {
    this.options = options;
    this.onResponse = onResponse;
    this.addresses = [options.addresses].flat().map((address) => address.replace(/\/$/, ''));
    if (this.addresses.length === 0) throw new RangeError('the "addresses" option must contain at least one URL');
  }

  /**
   * Resolves to the response body, or rejects with a ServiceError. `done` looks up the result of an earlier attempt
   * whose response was lost. It is called when a later attempt is rejected.
   */
  async call<T>(request: Call, done?: () => Promise<T | undefined>): Promise<T> {
    const until = performance.now() + (this.options.retryTimeoutMs ?? 30_000);
    /** The error of the last attempt that the service may have executed. */
    let ambiguousError: ServiceError | undefined;
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(MAX_PAUSE_MS, pauseMs * 2)) {
      const tried = this.current;
      const result = await this.attempt(request);
      if (typeof result === 'string') return JSON.parse(result) as T;
      const { error, isRetryable, isAmbiguous } = result;
      const earlier = ambiguousError !== undefined && !isRetryable ? await done?.() : undefined;
      if (earlier !== undefined) return earlier;
      if (!isRetryable) throw error;
      if (isAmbiguous) ambiguousError = error;
      // On timeout, prefer the error of an attempt that may have been executed. An error that guarantees no effect says
      // nothing about earlier attempts.
      if (performance.now() > until) throw ambiguousError ?? error;
      // Concurrent calls that fail together advance by only one address, so they cannot wrap around to the failed one.
      if (this.current === tried) this.current = (tried + 1) % this.addresses.length;
      if (isAmbiguous && request.isUnrepeatable === true) throw error;
      const wait = pauseMs * (0.5 + Math.random());
      await new Promise((resolve) => setTimeout(resolve, wait));
    }
  }

  /**
   * Resolves to the body of a successful response, or to a Failure. A response that is cut off after its headers counts
   * as lost.
   */
  private async attempt(request: Call): Promise<string | Failure> {
    const body = request.body === undefined ? undefined : JSON.stringify(request.body);
    let headers: Record<string, string> = {};
    try {
      headers = await this.headersOf(request, body);
      const result = await this.send(request, headers, body);
      if (result.ok) {
        request.onSuccess?.(result);
        return await result.text();
      }
      const error = await rejectionOf(result);
      return {
        error,
        isRetryable: RETRYABLE_STATUSES.has(result.status),
        isAmbiguous: !NO_EFFECT_CODES.has(error.code),
      };
    } catch (cause) {
      const problem =
        headerProblem(headers, cause) ?? (this.options.fetch ? undefined : addressProblem(this.addresses));
      // The cause is omitted, because its message can contain the token.
      if (problem !== undefined)
        throw new ServiceError('SLUICE_INVALID_OPTION', 0, `The request cannot be sent: ${problem}.`);
      const message = `No response from ${this.addresses.join(', ')}: ${(cause as Error).message}`;
      return {
        error: new ServiceError('SLUICE_UNREACHABLE', 0, message, { cause }),
        isRetryable: true,
        isAmbiguous: true,
      };
    }
  }

  /** Returns the headers for one attempt of a request, whose serialized body is `body`. */
  async headersOf({ headers, sign }: Call, body?: string): Promise<Record<string, string>> {
    const { token } = this.options;
    const bearer = typeof token === 'function' ? await token() : token;
    return {
      ...(body !== undefined && { 'content-type': 'application/json' }),
      ...(bearer !== undefined && { authorization: `Bearer ${bearer}` }),
      ...headers,
      ...(sign !== undefined && (await sign(body))),
    };
  }

  private async send(
    { method, path }: Call,
    headers: Record<string, string>,
    body: string | undefined,
  ): Promise<Reply> {
    const { timeoutMs = 5_000, fetch = lightFetch } = this.options;
    const response = await fetch(`${this.addresses[this.current]}${path}`, {
      method,
      headers,
      ...(body !== undefined && { body }),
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
  const message = body.detail ?? body.title ?? `the service responded with HTTP status ${status}`;
  return new ServiceError(body.code ?? `HTTP_${status}`, status, message);
}
