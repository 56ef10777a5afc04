import { type IncomingHttpHeaders, request as requestPlain } from 'node:http';
import { type RequestOptions, request as requestTls } from 'node:https';
import { text } from 'node:stream/consumers';

export interface HttpRequest extends RequestOptions {
  readonly body?: string | Buffer | undefined;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/**
 * Sends a request where `fetch` cannot: with a CA, a Host header, a Unix socket or a chosen connection, or under a load,
 * for which `fetch` needs several times the CPU. Rejects if the response is incomplete, or after `timeout` ms without data.
 */
export function sendRequest(url: string, { body, ...options }: HttpRequest = {}): Promise<HttpResponse> {
  const request = url.startsWith('https:') ? requestTls : requestPlain;
  return new Promise((resolve, reject) => {
    const outgoing = request(url, options, (incoming) => {
      const { statusCode: status = 0, headers } = incoming;
      text(incoming).then((received) => resolve({ status, headers, body: received }), reject);
    });
    if (options.timeout !== undefined) {
      outgoing.once('timeout', () =>
        outgoing.destroy(new Error(`no response from ${url} within ${options.timeout} ms`)),
      );
    }
    // Node.js would send the body of a DELETE request without its length.
    if (body !== undefined) outgoing.setHeader('content-length', Buffer.byteLength(body));
    outgoing.on('error', reject).end(body);
  });
}

/** Resolves to the status of a GET request on a new connection, or to undefined if it gets no complete response. */
export async function statusOf(url: string, options: HttpRequest): Promise<number | undefined> {
  const response = await sendRequest(url, { agent: false, ...options }).catch(() => undefined);
  return response?.status;
}
