/** The deliberate differences from the recordings. */

export interface Difference {
  /** Text that occurs in the file, or in the method, URL, headers or body of the request. */
  readonly input: string;
  readonly reason: string;
}

/** Inputs that a release accepted with a wrong result. Each is also listed in docs/operations/upgrades.md. */
export const corrected: readonly Difference[] = [];

/** Inputs that a release refused, and that are now accepted. */
export const nowAccepted: readonly Difference[] = [
  { input: '"EUR","decimals":16', reason: 'An asset can have 18 decimals.' },
  { input: '"EUR","decimals":2}', reason: 'Trades settle with more decimals than transfers have.' },
  { input: '"amount":"9007199254.74099', reason: 'The total of an asset can exceed 2^53 units.' },
  { input: 'MICROSECOND', reason: 'The Binance API supports the microsecond time unit.' },
  ...['@kline_1s', '@kline_1m@+08:00', '@avgPrice', '/nope@trade', '@nope', '!miniTicker@arr', '/ws/SECRET'].map(
    (input) => ({
      input,
      reason:
        'A stream that cannot be served is named in `sluice-ignored`, and the socket opens with the other streams.',
    }),
  ),
];
