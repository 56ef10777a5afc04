# A secured order book with balances, fees and API keys. docs/order-book/trading-bot.md deploys it.
# Generated from operator/api by `make generate`; do not edit.

apiVersion: sluice.dev/v1alpha1
kind: OrderBook
metadata:
  name: exchange
spec:
  # Instruments traded on this order book, 1 to 256. To remove a symbol, move its name to delistedSymbols.
  symbols:
    - name: BTC-EUR
      tickSize: "1"
      lotSize: "0.00000001"
      fees:
        maker: 0.1%
        taker: 0.2%
  # Number of members (pods), an odd number from 1 to 9. Up to five members vote, and an order is acknowledged once a majority of the voters has it on disk.
  replicas: 3
  # Enables account balances: an order holds its funds or is rejected, and a trade settles both sides. Balances cannot be disabled again.
  balances:
    assets:
      - name: BTC
        decimals: 8
      - name: EUR
        decimals: 8
  # Client authentication. Set exactly one of jwt and allowAnonymous. Required for new resources.
  auth:
    jwt:
      issuer: https://issuer.example
      audience: exchange
  # Lets clients authenticate with signed API keys as well as with tokens. Keys are created and revoked through the API, without a restart. Requires spec.auth.jwt.
  apiKeys:
    secretName: exchange-api-keys
  # Serves market data to clients without a token or an API key. Disabled if unset. Requires spec.auth.jwt.
  publicMarketData: true
  # Publishes each trade exactly once to a message broker. Trades are buffered on disk while the broker is unavailable.
  publish:
    addresses:
      - nats://nats:4222
    subject: trades.exchange
    accountEvents:
      subject: events.exchange
    stream:
      size: 512Mi
    credentials:
      secretName: nats-login
    allowPlaintext: true
  # Serves the routes of a trade history under the address of the order book, which forwards the requests with their tokens.
  history:
    url: http://history:8080
    allowPlaintext: true
