kube_context   = "production"
registry       = "registry.example/sluice"
sluice_version = "1.1.0"

platform = {
  app    = { image = "registry.example/storefront:1.4.2", version = "1.4.2", upgrade = "Fleet" }
  auth   = { jwt = { issuer = "https://login.example" } }
  expose = { ingressClassName = "nginx" }
  book   = { symbols = [{ name = "BTC-EUR", tickSize = "0.01", lotSize = "0.0001" }] }
  network = {
    apiServer   = { cidrs = ["10.0.0.0/28"] }
    ingressFrom = [{ namespaceSelector = { matchLabels = { "kubernetes.io/metadata.name" = "ingress-nginx" } } }]
    egress      = [{ to = [{ ipBlock = { cidr = "203.0.113.0/24" } }], ports = [{ port = 443 }] }]
  }
}

tenants = {
  acme   = { host = "acme.exchange.example" }
  globex = { host = "globex.exchange.example", plan = "medium", book = { host = "book.globex.example" } }
}
