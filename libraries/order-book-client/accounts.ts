// The wire types of balances and API keys. Amounts are decimal strings, and times are in RFC 3339 format.

export interface Balance {
  readonly asset: string;
  readonly available: string;
  /** The amount that open orders hold. */
  readonly held: string;
}

export interface NewTransfer {
  /**
   * Idempotency key of 1 to 128 visible ASCII characters. It is required, so that you can repeat a call whose outcome is
   * unknown.
   */
  readonly id: string;
  readonly account: string;
  readonly asset: string;
  readonly amount: string;
  /** When you created the transfer. Store it with the ID. It is required after the book's first 3,000,000 transfers. */
  readonly createdTime?: string;
  /** Whether a rejection is final, so that no retry with this ID can succeed. The order book's default is true. */
  readonly final?: boolean;
}

export interface Transfer extends NewTransfer {
  readonly type: 'deposit' | 'withdrawal';
  readonly time: string;
  /** The account's current balance in the asset. */
  readonly balance: Balance;
}

export interface NewApiKey {
  readonly account: string;
  /** An Ed25519 public key in PEM format. Omit it for an HMAC key. */
  readonly publicKey?: string;
  readonly readOnly?: boolean;
  readonly description?: string;
}

export interface ApiKey {
  readonly id: string;
  readonly account: string;
  readonly type: 'hmac' | 'ed25519';
  readonly readOnly: boolean;
  readonly description: string;
  readonly createdTime: string;
  /** False if the order book's root secret has changed since the key was created. */
  readonly active: boolean;
}

export interface CreatedApiKey extends ApiKey {
  /** The secret of an HMAC key. It cannot be read again. */
  readonly secret?: string;
}
