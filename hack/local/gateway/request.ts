import { sendRequest } from '../../../test-harness/http-request.ts';
import { gateway } from './install.ts';

export interface Answer {
  /** HTTP status, or 0 if no complete response was received. */
  readonly status: number;
  /** Response body, or the error message if the request failed. */
  readonly body: string;
  /** The raw `Set-Cookie` headers. */
  readonly cookies: readonly string[];
}

/** Sends a GET request for `host` and `path` to the Gateway over a new connection. Never rejects. */
export function ask(host: string, headers: Readonly<Record<string, string>> = {}, path = '/'): Promise<Answer> {
  const options = { path, agent: false, timeout: 20_000, headers: { host, ...headers } };
  return sendRequest(`http://localhost:${gateway.port}`, options).then(
    ({ status, body, headers: received }) => ({ status, body, cookies: received['set-cookie'] ?? [] }),
    ({ message }: Error) => ({ status: 0, body: message, cookies: [] }),
  );
}
