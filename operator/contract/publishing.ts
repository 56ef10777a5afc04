/** Error codes that a publishing order book reports in its leader Lease. */
export const publishErrors = {
  unavailable: 'SLUICE_BROKER_UNAVAILABLE',
  secret: 'SLUICE_PUBLISH_SECRET',
  secretFormat: 'SLUICE_PUBLISH_SECRET_FORMAT',
  stream: 'SLUICE_PUBLISH_STREAM',
  foreign: 'SLUICE_PUBLISH_FOREIGN',
  differs: 'SLUICE_PUBLISH_DIFFERS',
  ahead: 'SLUICE_PUBLISH_AHEAD',
  gap: 'SLUICE_PUBLISH_GAP',
  outbox: 'SLUICE_OUTBOX_FAILED',
} as const;

/** Environment variables for account events and for mutual TLS with the broker. */
export const publishVariables = {
  eventsSubject: 'SLUICE_PUBLISH_EVENTS_SUBJECT',
  /** For mutual TLS. Each holds the path of a file that may appear after the order book has started. */
  certificate: 'SLUICE_PUBLISH_CERT',
  key: 'SLUICE_PUBLISH_KEY',
  /**
   * The path of a marker file. If this variable is set, the client certificate is presented only while that file
   * exists.
   */
  certificateMarker: 'SLUICE_PUBLISH_CERT_MARKER',
} as const;

/** Environment variables that make an order book forward requests to its trade history. */
export const historyVariables = {
  url: 'SLUICE_HISTORY_URL',
  /** PEM-encoded CA certificates. */
  ca: 'SLUICE_HISTORY_CA',
  allowPlaintext: 'SLUICE_HISTORY_URL_ALLOW_PLAINTEXT',
} as const;

/**
 * Keys of the Secret that `spec.publish.clientCertificate` names. The Secret must have the `marker` key, with any
 * value, to opt in to this use. See docs/development/decisions/0013-required-secret-keys.md.
 */
export const clientCertificateKeys = {
  certificate: 'tls.crt',
  key: 'tls.key',
  marker: 'sluice.dev_broker-client-certificate',
} as const;
