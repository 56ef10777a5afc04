/** The subset of `fetch` that the clients use. */
export type Fetch = (
  url: string,
  init: { method: string; headers: Record<string, string>; body?: string; signal: AbortSignal },
) => Promise<Reply>;

export interface Reply extends Pick<Response, 'ok' | 'status' | 'text'> {
  readonly headers: Pick<Headers, 'get'>;
}

const http = globalThis.process?.getBuiltinModule?.('node:http');

/**
 * Sends a request with `node:http` where it is available and equivalent, because Node's `fetch` takes about twice the
 * CPU time. TLS and redirects still use `fetch`, including any settings that the program has made for it.
 */
export const lightFetch: Fetch = (url, init) => {
  if (http === undefined || !url.startsWith('http:')) return fetch(url, init);
  return new Promise((resolve, reject) => {
    const request = http.request(url, init, (response) => {
      const { statusCode: status = 0, headers } = response;
      const get = (name: string): string | null => headers[name]?.toString() ?? null;
      let text = '';
      response.setEncoding('utf8').on('error', reject);
      response.on('data', (chunk: string) => {
        text += chunk;
      });
      response.on('end', () => {
        if (status >= 300 && status < 400) resolve(fetch(url, init));
        else resolve({ ok: status < 300, status, headers: { get }, text: async () => text });
      });
    });
    request.on('error', reject).end(init.body);
  });
};
