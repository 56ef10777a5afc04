# The module of the blackbox exporter that the uptime probes use. See docs/operations/monitoring.md#uptime-probes.
modules:
  http_2xx:
    prober: http
    # Shorter than the scrape timeout, so that a route that hangs is a failed probe and not a failed scrape.
    timeout: 5s
    http:
      # The default is IPv6, which fails for a dual-stack host if the exporter has no IPv6 route.
      preferred_ip_protocol: ip4
