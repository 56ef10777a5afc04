// Binance generates a client order ID if the client sends none. Here it is derived from the order ID, so it is not
// stored, and orders from the other APIs have one too.

export function clientIdOf(order: { readonly id: number | string; readonly clientOrderId?: string }): string {
  return order.clientOrderId || `sluice-${order.id}`;
}

/** Returns the order ID in a generated client order ID, or undefined if `clientId` has another form. */
export function orderIdIn(clientId = ''): number | undefined {
  const digits = /^sluice-([1-9]\d{0,14})$/.exec(clientId)?.[1];
  return digits === undefined ? undefined : Number(digits);
}
