/** Environment variables for API keys. */
export const apiKeyVariables = {
  /** Path of the file with the root secret, which may appear after the order book has started. */
  secret: 'SLUICE_API_KEY_SECRET',
  publicMarketData: 'SLUICE_PUBLIC_MARKET_DATA',
} as const;
