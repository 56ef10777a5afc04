import { CodedError, createHttpClient, readTextFile } from '@sluice/kit';
import { historyErrors } from '../errors.ts';

/** The response of `GET /v1/accounts`. */
export interface AccountList {
  readonly sequence: string;
  readonly timeline: string;
  readonly accounts: readonly {
    readonly account: string;
    readonly balances: readonly Readonly<Record<'asset' | 'available' | 'held', string>>[];
  }[];
}

/** The administrative routes of an order book. The methods reject with SLUICE_HISTORY_UNAVAILABLE. */
export interface BookAdmin {
  accounts(): Promise<AccountList>;
  /** Resolves to the reason if the order book refuses this transfer. */
  transfer(body: object): Promise<string | undefined>;
}

export interface BookAddress {
  readonly url: URL;
  /** The admin socket, which is used instead of the URL's host. */
  readonly socketPath?: string | undefined;
  /** It is read for each request, because a token can expire during a long run. */
  readonly tokenFile?: string | undefined;
  readonly ca?: string | undefined;
}

interface BookResponse {
  readonly status: number;
  readonly body: { readonly code?: string; readonly detail?: string };
}

const TIMEOUT_MS = 120_000;

/** Whether an error concerns one transfer, rather than the connection, the credentials or the order book. */
function isRefusal({ status, body }: BookResponse): boolean {
  return [400, 404, 409, 422].includes(status) || body.code === 'SLUICE_ACCOUNT_BLOCKED';
}

export function connectToBook({ url: { origin }, socketPath, tokenFile, ca }: BookAddress): BookAdmin {
  const connect = { ...(socketPath !== undefined && { socketPath }), ...(ca !== undefined && { ca }) };
  const send = createHttpClient({ timeoutMs: TIMEOUT_MS, connect });
  const exchange = async (path: string, content?: object): Promise<BookResponse> => {
    const headers: Record<string, string> = {};
    if (tokenFile !== undefined) headers.authorization = `Bearer ${(await readTextFile(tokenFile)).trim()}`;
    if (content !== undefined) headers['content-type'] = 'application/json';
    const method = content === undefined ? 'GET' : 'POST';
    const { status, text } = await send({ origin, path, method, headers, body: JSON.stringify(content) });
    return { status, body: JSON.parse(text) };
  };
  const call = async (path: string, content?: object): Promise<BookResponse> => {
    const failure = `The request for ${path} to the order book at ${socketPath ?? origin} failed`;
    const response = await exchange(path, content).catch((cause: Error) => {
      throw new CodedError(historyErrors.unavailable, failure, { cause });
    });
    if (response.status < 300 || (content !== undefined && isRefusal(response))) return response;
    throw new CodedError(historyErrors.unavailable, `${failure} with ${reasonOf(response)}`);
  };
  return {
    accounts: async () => (await call('/v1/accounts')).body as AccountList,
    transfer: async (content) => {
      const response = await call('/v1/transfers', content);
      return response.status < 300 ? undefined : reasonOf(response);
    },
  };
}

function reasonOf({ status, body }: BookResponse): string {
  return body.code === undefined ? `status ${status}.` : `${body.code}: ${body.detail}`;
}
