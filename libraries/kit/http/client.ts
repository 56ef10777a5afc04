import type { IncomingHttpHeaders } from 'node:http';
import { unlessAborted } from '@sluice/runtime/kube';
import type { Agent, buildConnector } from 'undici';

export interface HttpClientOptions {
  /** The limit for a whole request, from connecting to the end of the body. */
  readonly timeoutMs: number;
  readonly maxResponseBytes?: number;
  /** TLS options, or a `socketPath`. */
  readonly connect?: Partial<buildConnector.BuildOptions>;
}

interface HttpRequest {
  readonly origin: string;
  readonly path: string;
  readonly method?: string;
  readonly headers?: IncomingHttpHeaders;
  readonly body?: string | undefined;
  readonly signal?: AbortSignal;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

export type SendRequest = (request: HttpRequest) => Promise<HttpResponse>;

/**
 * Creates a pool of HTTP/1.1 connections, which close when they are idle. Unlike `fetch`, it accepts certificates and
 * Unix sockets, and follows no redirect.
 */
export function createHttpClient({ timeoutMs, maxResponseBytes = -1, connect = {} }: HttpClientOptions): SendRequest {
  // Most processes send no request, and start faster without this package.
  const agent: Promise<Agent> = import('undici').then(
    ({ Agent }) => new Agent({ allowH2: false, maxResponseSize: maxResponseBytes, connect }),
  );
  return async ({ method = 'GET', body = null, signal: given, ...request }) => {
    const timeout = AbortSignal.timeout(timeoutMs);
    const signal = given === undefined ? timeout : AbortSignal.any([given, timeout]);
    const exchange = async (): Promise<HttpResponse> => {
      const response = await (await agent).request({ ...request, method, body, signal });
      return { status: response.statusCode, headers: response.headers, text: await response.body.text() };
    };
    // undici itself ignores the signal while it connects.
    return unlessAborted(exchange(), signal);
  };
}
