// A client of the order book's public REST API. Paths are relative, so the page also works under a proxy's path prefix.

const TIMEOUT_MS = 15_000;

export type Side = 'buy' | 'sell';
export type Level = readonly [price: string, quantity: string];

export interface SymbolState {
  readonly name: string;
  readonly tickSize: string;
  readonly lotSize: string;
  readonly trading: boolean;
  readonly phase: 'continuous' | 'halted' | 'call';
}

export interface Depth {
  readonly bids: readonly Level[];
  readonly asks: readonly Level[];
}

export interface Trade {
  readonly price: string;
  readonly quantity: string;
  readonly takerSide: Side | 'none';
  readonly time: string;
}

export interface Order {
  readonly id: string;
  readonly clientOrderId?: string;
  readonly symbol: string;
  readonly side: Side;
  readonly price?: string;
  readonly quantity: string;
  readonly filled: string;
  readonly remaining: string;
  readonly status: 'open' | 'filled' | 'cancelled' | 'rejected';
  readonly reason?: string;
}

export interface Balance {
  readonly asset: string;
  readonly available: string;
  readonly held: string;
}

/** A bearer token or, for an order book without authentication, an account name. */
export type Identity = { readonly token: string } | { readonly account: string };

/** Returns the account that `identity` claims to be. A malformed token has none, and the order book rejects it. */
export function accountOf(identity: Identity): string {
  if ('account' in identity) return identity.account;
  try {
    const claims = atob((identity.token.split('.')[1] ?? '').replaceAll('-', '+').replaceAll('_', '/'));
    return JSON.parse(new TextDecoder().decode(Uint8Array.from(claims, (byte) => byte.charCodeAt(0)))).sub;
  } catch {
    return '';
  }
}

export class RequestError extends Error {
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number;
  readonly code: string | undefined;

  constructor(message: string, status = 0, code?: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** Resolves to the body of a successful response. Rejects with a RequestError. */
export async function request<T>(method: string, path: string, identity?: Identity, body?: object): Promise<T> {
  return (await send<T>(method, path, identity, body)).content;
}

/** Like `request`, but also returns the HTTP status. */
export async function send<T>(
  method: string,
  path: string,
  identity?: Identity,
  body?: object,
): Promise<{ readonly status: number; readonly content: T }> {
  const response = await fetch(path, {
    method,
    headers: { ...identityHeader(identity), ...(body !== undefined && { 'content-type': 'application/json' }) },
    body: body === undefined ? null : JSON.stringify(body),
    cache: 'no-store',
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch(() => {
    throw new RequestError('The order book does not respond.');
  });
  const content = await response.json().catch(() => undefined);
  if (response.ok && content !== undefined) return { status: response.status, content };
  if (response.ok) throw new RequestError('The response of the order book is incomplete.');
  const message = content?.detail ?? `The request failed with HTTP status ${response.status}.`;
  throw new RequestError(message, response.status, content?.code);
}

function identityHeader(identity: Identity | undefined): Record<string, string> {
  if (identity === undefined) return {};
  // `fetch` throws on most characters outside ASCII. Encoded, they reach the server, which explains what is valid.
  const encoded = (text: string): string => text.toWellFormed().replace(/[^ -~]+/g, encodeURIComponent);
  return 'token' in identity
    ? { authorization: `Bearer ${encoded(identity.token)}` }
    : { 'sluice-account': encoded(identity.account) };
}
