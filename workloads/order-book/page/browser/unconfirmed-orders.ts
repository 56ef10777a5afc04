// Remembers the client order ID of each order whose outcome is unknown. If the user submits such an order again, even
// after other orders or a reload, it has the same ID and is placed only once.

/** Spells each decimal in one way, so that `22.00` equals `22`. Other text is left for the order book to reject. */
export function canonicalDecimal(text: string): string {
  if (!/^(?:\d+\.?\d*|\.\d+)$/.test(text)) return text;
  const [whole = '', fraction = ''] = text.split('.');
  const decimals = fraction.replace(/0+$/, '');
  return decimals === '' ? `${BigInt(whole)}` : `${BigInt(whole)}.${decimals}`;
}

export interface Attempt {
  readonly clientOrderId: string;
  /** Records that the outcome is known, so that the same terms describe a new order from now on. */
  confirm(): void;
}

export function startAttempt(account: string, terms: object): Attempt {
  const key = `unconfirmed ${JSON.stringify([account, terms])}`;
  const clientOrderId = sessionStorage.getItem(key) ?? `page-${crypto.getRandomValues(new BigUint64Array(1))[0]}`;
  sessionStorage.setItem(key, clientOrderId);
  return { clientOrderId, confirm: () => sessionStorage.removeItem(key) };
}
