history:
  image: registry.example/sluice/trade-history:1.1.0
book:
  symbols: [{ name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001" }]
  balances:
    assets: [{ name: BTC, decimals: 8 }, { name: EUR, decimals: 2 }]
  auth:
    jwt: { issuer: "https://issuer.example", audience: spot }
  backup:
    target:
      s3: { bucket: books, prefix: shop, region: eu-west-1, secretName: spot }
  publish:
    addresses: ["tls://nats.brokers:4222"]
    stream: { replicas: 3 }
reconciliation:
  tokenURL: https://issuer.example/oauth/token
  parameters: { client_id: spot-reconciliation }
