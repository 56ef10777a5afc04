route:
  receiver: default
  # One notification per alert and resource, so that a second outage does not wait for the group interval of the first.
  group_by: [alertname, cluster, namespace, kind, name]
  routes:
    - matchers: ['priority="P0"']
      receiver: p0-page
      group_wait: 1s
      group_interval: 1m
      repeat_interval: 15m
    - matchers: ['priority="P1"']
      receiver: p1-page
      group_wait: 15s
      repeat_interval: 1h
    - matchers: ['priority="P2"']
      receiver: p2-ticket
      repeat_interval: 12h
    - matchers: ['priority="P3"']
      receiver: p3-info
      repeat_interval: 3d

# These receivers notify nobody until you add an integration, such as pagerduty_configs or webhook_configs.
receivers:
  - name: default
  - name: p0-page
  - name: p1-page
  - name: p2-ticket
  - name: p3-info

inhibit_rules:
  # While a resource is down, its other alerts are held back.
  - source_matchers: ['alertname=~"Sluice.+"', 'priority="P0"']
    target_matchers: ['alertname=~"Sluice.+"', 'priority=~"P[123]"']
    equal: [cluster, namespace, kind, name]
  # The more severe form of a problem replaces the milder one.
  - source_matchers: ['alertname="SluiceErrorBudgetFastBurn"']
    target_matchers: ['alertname="SluiceErrorBudgetSlowBurn"']
    equal: [cluster, namespace, kind, name]
  - source_matchers: ['alertname="SluiceUptimeFastBurn"']
    target_matchers: ['alertname="SluiceUptimeSlowBurn"']
    equal: [cluster, namespace, kind, name]
  - source_matchers: ['alertname="SluiceCertificateExpiryImminent"']
    target_matchers: ['alertname="SluiceCertificateExpiring"']
    equal: [cluster, namespace, kind, name]
  - source_matchers: ['alertname="SluiceBookVolumeAlmostFull"']
    target_matchers: ['alertname="SluiceBookVolumeFilling"']
    equal: [cluster, namespace, name, pod]
  - source_matchers: ['alertname="SluiceCounterExhausted"']
    target_matchers: ['alertname="SluiceCounterNearlyExhausted"']
    equal: [cluster, namespace, name, counter]
  - source_matchers: ['alertname="SluiceBackupStale"']
    target_matchers: ['alertname="SluiceBackupFailing"']
    equal: [cluster, namespace, name]
  - source_matchers: ['alertname="SluicePublishingFailing"']
    target_matchers: ['alertname="SluicePublishingLag"']
    equal: [cluster, namespace, name]
