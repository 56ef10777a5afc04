// Remembers the client order ID of each order whose outcome is unknown. If the user submits such an order again, even
// after other orders or a reload, it has the same ID and is placed only once.

/** Spells each decimal in one way, so that `22.00` equals `22`. Other text is left for the order book to reject. */
export function canonicalDecimal(text: string): string {
  if (!/^(?:\d+\.?\d*|\.\d+)$/.test(text)) return text;
  const [whole = '', fraction = ''] = text.split('.');
  const decimals = fraction.replace(/0+$/, '');
  return decimals === '' ? `${BigInt(whole)}` : `${BigInt(whole)}.${decimals}`;
}

export interface Terms {
  readonly symbol: string;
  readonly side: string;
  readonly quantity: string;
  /** A market order has none. */
  readonly price?: string;
}

const KEY_PREFIX = 'unconfirmed ';

/** Returns the client order ID of an unconfirmed order with these terms, or else records a new one. */
export function startAttempt(account: string, terms: Terms): string {
  const key = `${KEY_PREFIX}${JSON.stringify([account, terms])}`;
  const clientOrderId = sessionStorage.getItem(key) ?? `page-${crypto.getRandomValues(new BigUint64Array(1))[0]}`;
  sessionStorage.setItem(key, clientOrderId);
  return clientOrderId;
}

/** Records that the user has seen the outcome of an order, so that the same terms describe a new order from now on. */
export function confirmOrder(clientOrderId: string | undefined): void {
  for (const [key, value] of Object.entries(sessionStorage)) {
    if (key.startsWith(KEY_PREFIX) && value === clientOrderId) sessionStorage.removeItem(key);
  }
}

export function unconfirmedOrders(account: string): Terms[] {
  const keys = Object.keys(sessionStorage).filter((key) => key.startsWith(KEY_PREFIX));
  const attempts = keys.sort().map((key): [string, Terms] => JSON.parse(key.slice(KEY_PREFIX.length)));
  return attempts.filter(([owner]) => owner === account).map(([, terms]) => terms);
}
