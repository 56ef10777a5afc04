import { createHttpClient, type SendRequest } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import { ENDPOINT_SYNTAX, type EtcdCredentials, type EtcdEndpoints, parseEtcdEndpoints } from './etcd-endpoints.ts';

/** The trusted authorities, and the client certificate with its key, in PEM format. */
interface EtcdCertificates {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
}

export interface EtcdClientOptions {
  /** Returns a comma-separated list of `https://user:password@host:2379`. Called before each request. */
  readonly url: () => Promise<string>;
  readonly certificates: () => Promise<EtcdCertificates>;
  readonly clock: Clock;
  readonly log?: Logger | undefined;
}

export interface EtcdResponse<T> {
  readonly body: T;
  /** Whether another etcd member may also have received the request, and may have applied it or may still apply it. */
  readonly maybeDuplicated: boolean;
}

/** The error for an etcd response with an HTTP status other than 200. */
export class EtcdError extends Error {
  override readonly name = 'EtcdError';
  readonly needsBasicAuth: boolean;

  constructor(origin: string, status: number | undefined, text: string, needsBasicAuth: boolean) {
    const remedy = remedies.find(([cause]) => text.includes(cause))?.[1] ?? '';
    super(`etcd at ${origin} responded with status ${status}: ${text.slice(0, 200).trim()} ${remedy}`.trim());
    this.needsBasicAuth = needsBasicAuth;
  }
}

const remedies: readonly (readonly [cause: string, remedy: string])[] = [
  ['user name is empty', 'Add a user name and password to the URL.'],
  ['authentication failed', 'Check the user name and password in the URL.'],
  ['permission denied', 'Grant the user readwrite permission on the prefix /sluice/ledgers/.'],
  ['database space exceeded', 'Compact and defragment etcd, disarm its alarm, and enable auto-compaction.'],
];

/** etcd rejects a request with these errors before applying it, and a new token resolves them. */
const TOKEN_REJECTED = /invalid auth token|revision of auth store is old|user name is empty/;
const TIMEOUT_MS = 5_000;
/**
 * How long to wait for an etcd member before also sending the request to the next one. It is short enough to reach a
 * second and a third member within the one second that a lease renewal may take.
 */
const NEXT_MEMBER_MS = 200;
const MAX_RESPONSE_BYTES = 1_000_000;

/** The client's endpoints and login state for one value of the etcd URL and the certificates. */
interface Session extends EtcdEndpoints {
  readonly key: string;
  readonly send: SendRequest;
  /** The index of the member that responded last. */
  preferred: number;
  /** The Authorization header. Empty while etcd has authentication disabled, and undefined before the first login. */
  authorization: string | undefined;
}

interface Target {
  readonly origin: string;
  readonly send: SendRequest;
  readonly signal: AbortSignal;
}

/** A client for the JSON API of etcd, with failover between members and password authentication. */
export class EtcdClient {
  private readonly options: EtcdClientOptions;
  private session: Session | undefined;

  constructor(options: EtcdClientOptions) {
    this.options = options;
  }

  /**
   * Sends a request to the member that responded last. When a member fails or is slow, the request also goes to the next one,
   * and the first successful response wins. The request must therefore be a read or a compare-and-swap.
   */
  async call<T>(path: string, body: object, signal: AbortSignal): Promise<EtcdResponse<T>> {
    const session = this.sessionFor(await this.options.url(), await this.options.certificates());
    const { origins, preferred, send } = session;
    const finished = new AbortController();
    const abort = (): void => finished.abort(signal.reason);
    signal.throwIfAborted();
    signal.addEventListener('abort', abort);
    let maybeReceived = 0;

    const attempt = async (offset: number): Promise<EtcdResponse<T>> => {
      const index = (preferred + offset) % origins.length;
      const target = { origin: origins[index] ?? '', send, signal: finished.signal };
      maybeReceived += 1;
      try {
        const response = await postAuthenticated<T>(session, target, path, body);
        if (!finished.signal.aborted) session.preferred = index;
        return { body: response, maybeDuplicated: maybeReceived > 1 };
      } catch (error) {
        if (isConnectFailure(error)) maybeReceived -= 1;
        throw error;
      }
    };
    try {
      return await firstSuccess(this.options.clock, origins.length, attempt, finished.signal);
    } finally {
      signal.removeEventListener('abort', abort);
      finished.abort();
    }
  }

  private sessionFor(url: string, connect: EtcdCertificates): Session {
    const key = JSON.stringify([url, connect]);
    if (this.session?.key === key) return this.session;
    const send = createHttpClient({ timeoutMs: TIMEOUT_MS, maxResponseBytes: MAX_RESPONSE_BYTES, connect });
    this.session = { ...parseEtcdEndpoints(url), key, send, preferred: 0, authorization: undefined };
    const { invalid } = this.session;
    if (invalid > 0) this.options.log?.warn(`Ignoring ${invalid} invalid entries of the etcd URL. ${ENDPOINT_SYNTAX}`);
    return this.session;
  }
}

/** Starts each attempt when the previous one fails or has taken NEXT_MEMBER_MS. Rejects when all have failed. */
function firstSuccess<T>(
  clock: Clock,
  count: number,
  attempt: (offset: number) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const errors: unknown[] = [];
  let started = 0;
  let cancelTimer = (): void => undefined;
  const startNext = (): void => {
    cancelTimer();
    if (started === count || signal.aborted) return;
    attempt(started++).then(resolve, (error: unknown) => {
      errors.push(error);
      startNext();
      // Prefer an error that etcd returned, because it is more informative than a failure to reach a member.
      if (errors.length === started) reject(errors.find((one) => one instanceof EtcdError) ?? error);
    });
    if (started < count) cancelTimer = clock.setTimer(NEXT_MEMBER_MS, startNext);
  };
  startNext();
  return promise.finally(() => cancelTimer());
}

function isConnectFailure(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.every(isConnectFailure);
  return ['connect', 'getaddrinfo'].includes((error as NodeJS.ErrnoException).syscall ?? '');
}

/** Logs in before the first request, and again when the token has expired or authentication has been enabled. */
async function postAuthenticated<T>(session: Session, target: Target, path: string, body: object): Promise<T> {
  const { credentials } = session;
  if (credentials === undefined) return post(target, path, body, '');
  if (session.authorization !== undefined) {
    try {
      return await post(target, path, body, session.authorization);
    } catch (error) {
      if (!(error instanceof EtcdError && TOKEN_REJECTED.test(error.message))) throw error;
    }
  }
  const authorization = await logIn(target, credentials);
  session.authorization = authorization;
  return post(target, path, body, authorization);
}

/** Returns the Authorization header for later requests. */
async function logIn(target: Target, credentials: EtcdCredentials): Promise<string> {
  try {
    return (await post<{ readonly token?: string }>(target, '/v3/auth/authenticate', credentials, '')).token ?? '';
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    if (error.message.includes('authentication is not enabled')) return '';
    // Send Basic authentication only if a proxy requests it, because etcd writes an Authorization header that it does
    // not accept to its logs.
    if (error.needsBasicAuth)
      return `Basic ${Buffer.from(`${credentials.name}:${credentials.password}`).toString('base64')}`;
    throw error;
  }
}

async function post<T>(target: Target, path: string, body: object, authorization: string): Promise<T> {
  const { origin, send, signal } = target;
  const headers = authorization === '' ? {} : { authorization };
  const response = await send({ origin, path, method: 'POST', headers, body: JSON.stringify(body), signal });
  if (response.status === 200) return JSON.parse(response.text) as T;
  const needsBasicAuth = /^basic\b/i.test(`${response.headers['www-authenticate']}`);
  throw new EtcdError(origin, response.status, response.text, needsBasicAuth);
}
