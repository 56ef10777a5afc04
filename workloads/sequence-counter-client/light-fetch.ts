import type { Fetch } from '@sluice/http-client';

const http = globalThis.process?.getBuiltinModule?.('node:http');

/**
 * `node:http` where there is one and it does the same: in Node, a request by `fetch` costs more than the 1,000 callers that share it. TLS and
 * redirects stay with `fetch`, and with what a program has set for it.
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
