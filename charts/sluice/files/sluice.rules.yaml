# Generated from config/alerts/source by `make generate`; do not edit.
groups:
  - name: sluice-outages
    interval: 5s
    rules:
      - record: sluice:resource_serving:bool
        labels:
          kind: AppDeployment
        expr: max by (cluster, namespace, name) (label_replace(sluice_resource_ready_replicas{kind="AppDeployment"}, "namespace", "$1", "exported_namespace", "(.+)")) > bool 0
      - record: sluice:resource_serving:bool
        labels:
          kind: OrderBook
        expr: max by (cluster, namespace, name) (label_replace(sluice_orderbook_leads * sluice_orderbook_journal_up, "name", "$1", "pod", "(.+)-[0-9]+"))
      - record: sluice:resource_serving:bool
        labels:
          kind: SequenceCounter
        expr: |-
          sgn(max by (cluster, namespace, name) (label_replace(sluice_counter_epoch, "name", "$1", "pod", "(.+)-[0-9]+")) > max by (cluster, namespace, name) (label_replace(sluice_counter_epoch offset 10s, "name", "$1", "pod", "(.+)-[0-9]+")))
          or (max by (cluster, namespace, name) (label_replace(sluice_counter_holder, "name", "$1", "pod", "(.+)-[0-9]+")) and max by (cluster, namespace, name) (label_replace(sluice_counter_info{ordering=~"Strict|Confirmed"}, "namespace", "$1", "exported_namespace", "(.+)")))
          or max by (cluster, namespace, name) (label_replace(1 - sluice_counter_ledger_regressed, "name", "$1", "pod", "(.+)-[0-9]+"))
      - record: sluice:resource_last_serving:timestamp_seconds
        expr: |-
          max by (cluster, namespace, name, kind) (label_replace(sluice_resource_active, "namespace", "$1", "exported_namespace", "(.+)")) == 0
          or ((sluice:resource_serving:bool == 1) * time() or last_over_time(sluice:resource_last_serving:timestamp_seconds[1h])) > max by (cluster, namespace, name, kind) (label_replace(sluice_resource_created_timestamp_seconds, "namespace", "$1", "exported_namespace", "(.+)")) + 60
          or max by (cluster, namespace, name, kind) (label_replace(sluice_resource_active, "namespace", "$1", "exported_namespace", "(.+)")) * 0
      - alert: SluiceAppDown
        expr: sluice:resource_last_serving:timestamp_seconds{kind="AppDeployment"} > 0 unless sluice:resource_serving:bool == 1
        for: 20s
        labels:
          severity: critical
          priority: P0
          kind: AppDeployment
        annotations:
          summary: An application has no ready pod.
          description: "AppDeployment {{ $labels.namespace }}/{{ $labels.name }}: No pod is ready, so new connections fail. Run: kubectl sluice status AppDeployment/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluiceappdown
          dashboard_url: /d/sluice-app-deployment?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceBookDown
        expr: |-
          sluice:resource_last_serving:timestamp_seconds{kind="OrderBook"} > 0 unless sluice:resource_serving:bool == 1
          and on (cluster, namespace, name) max by (cluster, namespace, name) (label_replace(sluice_resource_replicas{kind="OrderBook"}, "namespace", "$1", "exported_namespace", "(.+)")) == 1
        for: 45s
        labels:
          severity: critical
          priority: P0
          kind: OrderBook
        annotations:
          summary: A single-member order book accepts no orders.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}: The only member is down or cannot write its journal, so orders fail. Run: kubectl sluice status OrderBook/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicebookdown
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceBookQuorumLost
        expr: |-
          ((sluice:resource_last_serving:timestamp_seconds{kind="OrderBook"} > 0 unless sluice:resource_serving:bool == 1)
          or (sluice:resource_serving:bool{kind="OrderBook"} == 0 and last_over_time(sluice:resource_last_serving:timestamp_seconds[1h]) > 0))
          unless on (cluster, namespace, name) max by (cluster, namespace, name) (label_replace(sluice_resource_replicas{kind="OrderBook"}, "namespace", "$1", "exported_namespace", "(.+)")) == 1
        for: 40s
        labels:
          severity: critical
          priority: P0
          kind: OrderBook
        annotations:
          summary: A replicated order book has no leader.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}: No member leads. Orders fail until a majority of the voting members run and can reach each other. Run: kubectl sluice status OrderBook/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicebookquorumlost
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceCounterDown
        expr: |-
          sluice:resource_last_serving:timestamp_seconds{kind="SequenceCounter"} > 0 unless sluice:resource_serving:bool == 1
          unless on (cluster, namespace, name) max by (cluster, namespace, name) (label_replace(sluice_resource_condition{kind="SequenceCounter", type="LedgerRegressed"}, "namespace", "$1", "exported_namespace", "(.+)")) == 1
        for: 40s
        labels:
          severity: critical
          priority: P0
          kind: SequenceCounter
        annotations:
          summary: A counter issues no numbers.
          description: "SequenceCounter {{ $labels.namespace }}/{{ $labels.name }}: All replicas are down, or none can hold the ledger, so requests for numbers fail. Run: kubectl sluice status SequenceCounter/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicecounterdown
          dashboard_url: /d/sluice-sequence-counter?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceCounterRegressed
        expr: max by (cluster, namespace, name) (label_replace(sluice_resource_condition{kind="SequenceCounter", type="LedgerRegressed"}, "namespace", "$1", "exported_namespace", "(.+)")) == 1
        for: 20s
        labels:
          severity: critical
          priority: P0
          kind: SequenceCounter
        annotations:
          summary: A counter stopped to avoid issuing duplicates.
          description: "SequenceCounter {{ $labels.namespace }}/{{ $labels.name }}: The ledger is missing, was replaced or was rolled back. No numbers are issued until you advance it. Run: kubectl sluice status SequenceCounter/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicecounterregressed
          dashboard_url: /d/sluice-sequence-counter?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
  - name: sluice-error-budget
    interval: 30s
    rules:
      - record: sluice:availability_objective:ratio
        expr: vector(0.999)
      - record: sluice:http_requests:rate5m
        labels:
          kind: AppDeployment
        expr: |-
          sum by (cluster, namespace, name) (rate(http_requests_total{app="app-deployment"}[5m]))
          or (sum by (cluster, namespace, name) (label_replace(sum by (cluster, namespace, pod) (rate(http_requests_total{pod=~"(.+)-[a-z0-9]+-[a-z0-9]{5}"}[5m])), "name", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]{5}")) and max by (cluster, namespace, name) (label_replace(sluice_resource_active{kind="AppDeployment"}, "namespace", "$1", "exported_namespace", "(.+)")))
      - record: sluice:http_requests:rate5m
        labels:
          kind: OrderBook
        expr: sum by (cluster, namespace, name) (label_replace(rate(http_requests_total[5m]) and on (cluster, namespace, pod) sluice_orderbook_leads, "name", "$1", "pod", "(.+)-[0-9]+"))
      - record: sluice:http_requests:rate5m
        labels:
          kind: SequenceCounter
        expr: sum by (cluster, namespace, name) (label_replace(rate(http_requests_total[5m]) and on (cluster, namespace, pod) sluice_counter_holder, "name", "$1", "pod", "(.+)-[0-9]+"))
      - record: sluice:http_errors:rate5m
        labels:
          kind: AppDeployment
        expr: |-
          sum by (cluster, namespace, name) (rate(http_requests_total{code=~"5..", app="app-deployment"}[5m]))
          or (sum by (cluster, namespace, name) (label_replace(sum by (cluster, namespace, pod) (rate(http_requests_total{code=~"5..", pod=~"(.+)-[a-z0-9]+-[a-z0-9]{5}"}[5m])), "name", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]{5}")) and max by (cluster, namespace, name) (label_replace(sluice_resource_active{kind="AppDeployment"}, "namespace", "$1", "exported_namespace", "(.+)")))
      - record: sluice:http_errors:rate5m
        labels:
          kind: OrderBook
        expr: sum by (cluster, namespace, name) (label_replace(rate(http_requests_total{code=~"5.."}[5m]) and on (cluster, namespace, pod) sluice_orderbook_leads, "name", "$1", "pod", "(.+)-[0-9]+"))
      - record: sluice:http_errors:rate5m
        labels:
          kind: SequenceCounter
        expr: sum by (cluster, namespace, name) (label_replace(rate(http_requests_total{code=~"5.."}[5m]) and on (cluster, namespace, pod) sluice_counter_holder, "name", "$1", "pod", "(.+)-[0-9]+"))
      - alert: SluiceErrorBudgetFastBurn
        expr: |-
          sum_over_time(sluice:http_errors:rate5m[60m]) / sum_over_time(sluice:http_requests:rate5m[60m]) > 14.4 * (1 - scalar(max(sluice:availability_objective:ratio)))
          and sluice:http_errors:rate5m / sluice:http_requests:rate5m > 14.4 * (1 - scalar(max(sluice:availability_objective:ratio)))
          and sluice:http_errors:rate5m * 300 >= 10
        for: 2m
        labels:
          severity: critical
          priority: P1
        annotations:
          summary: Server errors would use up a 30-day error budget in about two days.
          description: "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }}: The share of 5xx responses exceeds 14.4 times the error budget over both 1 hour and 5 minutes. Run: kubectl sluice status {{ $labels.kind }}/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluiceerrorbudgetfastburn
          dashboard_url: /d/{{ if eq $labels.kind "AppDeployment" }}sluice-app-deployment{{ end }}{{ if eq $labels.kind "OrderBook" }}sluice-order-book{{ end }}{{ if eq $labels.kind "SequenceCounter" }}sluice-sequence-counter{{ end }}?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceErrorBudgetSlowBurn
        expr: |-
          sum_over_time(sluice:http_errors:rate5m[360m]) / sum_over_time(sluice:http_requests:rate5m[360m]) > 6 * (1 - scalar(max(sluice:availability_objective:ratio)))
          and sum_over_time(sluice:http_errors:rate5m[30m]) / sum_over_time(sluice:http_requests:rate5m[30m]) > 6 * (1 - scalar(max(sluice:availability_objective:ratio)))
          and avg_over_time(sluice:http_errors:rate5m[30m]) * 1800 >= 10
        for: 15m
        labels:
          severity: warning
          priority: P2
        annotations:
          summary: Server errors would use up a 30-day error budget in five days.
          description: "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }}: The share of 5xx responses exceeds 6 times the error budget over both 6 hours and 30 minutes. Run: kubectl sluice status {{ $labels.kind }}/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluiceerrorbudgetslowburn
          dashboard_url: /d/{{ if eq $labels.kind "AppDeployment" }}sluice-app-deployment{{ end }}{{ if eq $labels.kind "OrderBook" }}sluice-order-book{{ end }}{{ if eq $labels.kind "SequenceCounter" }}sluice-sequence-counter{{ end }}?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
  - name: sluice-uptime
    interval: 15s
    rules:
      - record: sluice:probe_failing:bool
        expr: |-
          1 - min by (cluster, namespace, name) (probe_success{job="sluice-uptime"})
          unless on (cluster, namespace, name) sluice:resource_last_serving:timestamp_seconds{kind="AppDeployment"} == 0
      - alert: SluiceUptimeFastBurn
        expr: |-
          sum_over_time(sluice:probe_failing:bool[60m:15s]) / 240 > 14.4 * (1 - scalar(max(sluice:availability_objective:ratio)))
          and sum_over_time(sluice:probe_failing:bool[5m:15s]) / 20 > 14.4 * (1 - scalar(max(sluice:availability_objective:ratio)))
        for: 1m
        labels:
          severity: critical
          priority: P1
          kind: AppDeployment
        annotations:
          summary: An application is unreachable at its public URL.
          description: "AppDeployment {{ $labels.namespace }}/{{ $labels.name }}: Failed uptime probes exceed 14.4 times the error budget over both 1 hour and 5 minutes. Run: kubectl sluice status AppDeployment/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluiceuptimefastburn
          dashboard_url: /d/sluice-app-deployment?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceUptimeSlowBurn
        expr: |-
          sum_over_time(sluice:probe_failing:bool[360m:15s]) / 1440 > 6 * (1 - scalar(max(sluice:availability_objective:ratio)))
          and sum_over_time(sluice:probe_failing:bool[30m:15s]) / 120 > 6 * (1 - scalar(max(sluice:availability_objective:ratio)))
        for: 15m
        labels:
          severity: warning
          priority: P2
          kind: AppDeployment
        annotations:
          summary: Failed uptime probes would use up a 30-day error budget in five days.
          description: "AppDeployment {{ $labels.namespace }}/{{ $labels.name }}: Failed uptime probes exceed 6 times the error budget over both 6 hours and 30 minutes. Run: kubectl sluice status AppDeployment/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluiceuptimeslowburn
          dashboard_url: /d/sluice-app-deployment?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceUptimeProbeDown
        expr: min by (cluster, namespace, name) (up{job="sluice-uptime"}) == 0
        for: 10m
        labels:
          severity: warning
          priority: P2
          kind: AppDeployment
        annotations:
          summary: The uptime of an application is not being measured.
          description: "AppDeployment {{ $labels.namespace }}/{{ $labels.name }}: Prometheus cannot scrape the blackbox exporter, so a broken route would raise no alert. Run: kubectl sluice status AppDeployment/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluiceuptimeprobedown
          dashboard_url: /d/sluice-app-deployment?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
  - name: sluice-health
    interval: 30s
    rules:
      - record: sluice:certificate_expiry_timestamp_seconds:min
        labels:
          kind: OrderBook
        expr: min by (cluster, namespace, name) (label_replace(tls_certificate_expiry_timestamp_seconds and on (cluster, namespace, pod) sluice_orderbook_leads, "name", "$1", "pod", "(.+)-[0-9]+"))
      - record: sluice:certificate_expiry_timestamp_seconds:min
        labels:
          kind: SequenceCounter
        expr: min by (cluster, namespace, name) (label_replace(tls_certificate_expiry_timestamp_seconds and on (cluster, namespace, pod) sluice_counter_holder, "name", "$1", "pod", "(.+)-[0-9]+"))
      - record: sluice:pod_cpu_request:ratio
        expr: |-
          max by (cluster, namespace, pod) (
            max by (cluster, namespace, pod, container) (rate(container_cpu_usage_seconds_total[5m]))
            / (max by (cluster, namespace, pod, container) (kube_pod_container_resource_requests{resource="cpu"}) > 0)
          )
      - record: sluice:pod_memory_limit:ratio
        expr: |-
          max by (cluster, namespace, pod) (
            max by (cluster, namespace, pod, container) (container_memory_working_set_bytes)
            / (max by (cluster, namespace, pod, container) (kube_pod_container_resource_limits{resource="memory"}) > 0)
          )
      - alert: SluiceResourceNotReady
        expr: |-
          max by (cluster, namespace, name, kind) (label_replace(sluice_resource_condition{type="Ready"}, "namespace", "$1", "exported_namespace", "(.+)")) != 1
          and max by (cluster, namespace, name, kind) (label_replace(sluice_resource_active, "namespace", "$1", "exported_namespace", "(.+)")) == 1
          unless max by (cluster, namespace, name, kind) (label_replace(sluice_resource_condition{type="Accepted"}, "namespace", "$1", "exported_namespace", "(.+)")) != 1
        for: 15m
        labels:
          severity: warning
          priority: P2
        annotations:
          summary: A resource is not ready.
          description: "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }}: The resource has not started, lacks pods, has no working route, or is a failing standby or a fenced primary. Run: kubectl sluice status {{ $labels.kind }}/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluiceresourcenotready
          dashboard_url: /d/{{ if eq $labels.kind "AppDeployment" }}sluice-app-deployment{{ end }}{{ if eq $labels.kind "OrderBook" }}sluice-order-book{{ end }}{{ if eq $labels.kind "SequenceCounter" }}sluice-sequence-counter{{ end }}?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceSpecRejected
        expr: max by (cluster, namespace, name, kind) (label_replace(sluice_resource_condition{type="Accepted"}, "namespace", "$1", "exported_namespace", "(.+)")) != 1
        for: 1m
        labels:
          severity: warning
          priority: P2
        annotations:
          summary: The operator cannot apply a spec.
          description: "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }}: Changes to the resource have no effect. The last accepted spec keeps running. Run: kubectl sluice status {{ $labels.kind }}/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicespecrejected
          dashboard_url: /d/{{ if eq $labels.kind "AppDeployment" }}sluice-app-deployment{{ end }}{{ if eq $labels.kind "OrderBook" }}sluice-order-book{{ end }}{{ if eq $labels.kind "SequenceCounter" }}sluice-sequence-counter{{ end }}?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceRolloutStalled
        expr: |-
          max by (cluster, namespace, name) (label_replace(sluice_resource_condition{kind="AppDeployment", type="Stalled"}, "namespace", "$1", "exported_namespace", "(.+)")) == 1
          unless max by (cluster, namespace, name) (label_replace(sluice_resource_condition{kind="AppDeployment", type="Accepted"}, "namespace", "$1", "exported_namespace", "(.+)")) != 1
        for: 1m
        labels:
          severity: warning
          priority: P2
          kind: AppDeployment
        annotations:
          summary: A rollout stalled or was aborted.
          description: "AppDeployment {{ $labels.namespace }}/{{ $labels.name }}: The requested version is not rolled out, because its pods failed or were rejected, or the rollout was aborted. Run: kubectl sluice status AppDeployment/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicerolloutstalled
          dashboard_url: /d/sluice-app-deployment?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceFleetUpgradeHalted
        expr: max by (cluster, name) (sluice_fleet_upgrade_info{reason="Halted"}) == 1
        labels:
          severity: warning
          priority: P2
        annotations:
          summary: A release has halted.
          description: "FleetUpgrade {{ $labels.name }}: An upgraded resource failed, or its errors increased. Applications return to their previous revisions, while order books and counters keep the new version. Run: kubectl sluice status fup/{{ $labels.name }}"
          runbook_url: docs/operations/runbooks.md#sluicefleetupgradehalted
          dashboard_url: /d/sluice-fleet{{ with $labels.cluster }}?var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceConnectionsSevered
        expr: max by (cluster, namespace, name) (label_replace(sluice_app_last_rollout_connections{outcome=~"severed.*"} > 0 and changes(sluice_app_last_rollout_connections{outcome=~"severed.*"}[30m]) > 0, "namespace", "$1", "exported_namespace", "(.+)"))
        labels:
          severity: warning
          priority: P3
          kind: AppDeployment
        annotations:
          summary: A rollout cut open connections.
          description: "AppDeployment {{ $labels.namespace }}/{{ $labels.name }}: In the last 30 minutes, pods reached their drain deadline or were lost with connections still open. Run: kubectl sluice status AppDeployment/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluiceconnectionssevered
          dashboard_url: /d/sluice-app-deployment?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceBookQuorumAtRisk
        expr: |-
          max without (member) (label_replace(max by (cluster, namespace, name, member) (label_replace(sluice_orderbook_member_ready, "namespace", "$1", "exported_namespace", "(.+)")), "pod", "$1", "member", "(.+)")) == 0
          and on (cluster, namespace, name) max by (cluster, namespace, name) (label_replace(sluice_orderbook_failure_tolerance, "namespace", "$1", "exported_namespace", "(.+)")) == 0
          and on (cluster, namespace, name) sluice:resource_last_serving:timestamp_seconds{kind="OrderBook"} > 0
        for: 5m
        labels:
          severity: critical
          priority: P1
          kind: OrderBook
        annotations:
          summary: One more member failure would stop an order book.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}, pod {{ $labels.pod }}: A member is down, and every remaining voter is needed for the quorum. Do not restart the other members or drain their nodes. Run: kubectl sluice status OrderBook/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicebookquorumatrisk
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceBookDiverged
        expr: max by (cluster, namespace, name) (label_replace(max_over_time(sluice_resource_condition{kind="OrderBook", type="Diverged"}[15m]), "namespace", "$1", "exported_namespace", "(.+)")) == 1
        labels:
          severity: critical
          priority: P1
          kind: OrderBook
        annotations:
          summary: The state of a member differed from that of the majority.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}: In the last 15 minutes, a member disagreed with the majority and began to rebuild its state. The cause is faulty hardware or a bug. Run: kubectl sluice status OrderBook/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicebookdiverged
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceBookLeaderFlapping
        expr: changes(max by (cluster, namespace, name) (label_replace(sluice_orderbook_epoch, "name", "$1", "pod", "(.+)-[0-9]+"))[15m:30s]) >= 4
        labels:
          severity: warning
          priority: P2
          kind: OrderBook
        annotations:
          summary: The leader of an order book keeps changing.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}: The leader changed or restarted at least 4 times in 15 minutes. Each change delays orders and closes binary connections. Run: kubectl sluice status OrderBook/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicebookleaderflapping
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceBookVolumeAlmostFull
        expr: max by (cluster, namespace, name, pod) (label_replace(sluice_orderbook_volume_used_ratio, "name", "$1", "pod", "(.+)-[0-9]+")) >= 0.95
        for: 1m
        labels:
          severity: critical
          priority: P1
          kind: OrderBook
        annotations:
          summary: The volume of a member is 95% full.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}, pod {{ $labels.pod }}: At most 5% of the volume is free. A member with a full volume cannot store orders. Run: kubectl sluice status OrderBook/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicebookvolumealmostfull
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceBookVolumeFilling
        expr: max by (cluster, namespace, name, pod) (label_replace(sluice_orderbook_volume_used_ratio, "name", "$1", "pod", "(.+)-[0-9]+")) >= 0.85
        for: 5m
        labels:
          severity: warning
          priority: P2
          kind: OrderBook
        annotations:
          summary: The volume of a member is 85% full.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}, pod {{ $labels.pod }}: At most 15% of the volume is free. Run: kubectl sluice status OrderBook/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicebookvolumefilling
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceBackupStale
        expr: |-
          (max by (cluster, namespace, name) (label_replace(sluice_orderbook_backup_lag_seconds, "name", "$1", "pod", "(.+)-backup-0")) > 900
          or time() - max by (cluster, namespace, name) (label_replace(sluice_orderbook_backup_due_timestamp_seconds, "namespace", "$1", "exported_namespace", "(.+)")) > 3600)
          and on (cluster, namespace, name) sluice:resource_last_serving:timestamp_seconds{kind="OrderBook"} > 0
        for: 10m
        labels:
          severity: critical
          priority: P1
          kind: OrderBook
        annotations:
          summary: The backups of an order book are out of date.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}: Commands have waited over 15 minutes to be archived, or a scheduled snapshot is over an hour late. A restore may lose recent orders. Run: kubectl sluice status OrderBook/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicebackupstale
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceBackupFailing
        expr: |-
          max by (cluster, namespace, name) (label_replace(sluice_resource_condition{kind="OrderBook", type="BackedUp"}, "namespace", "$1", "exported_namespace", "(.+)")) == 0
          and on (cluster, namespace, name) sluice:resource_last_serving:timestamp_seconds{kind="OrderBook"} > 0
        for: 2m
        labels:
          severity: warning
          priority: P2
          kind: OrderBook
        annotations:
          summary: An order book cannot write its backups.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}: Orders continue, but they are not being archived. Run: kubectl sluice status OrderBook/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicebackupfailing
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceBackupUnverified
        expr: |-
          max by (cluster, namespace, name) (label_replace(sluice_resource_condition{kind="OrderBook", type="BackupVerified"}, "namespace", "$1", "exported_namespace", "(.+)")) != 1
          and on (cluster, namespace, name) sluice:resource_last_serving:timestamp_seconds{kind="OrderBook"} > 0
        for: 30m
        labels:
          severity: warning
          priority: P2
          kind: OrderBook
        annotations:
          summary: The latest backup has not passed a test restore.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}: The latest verification failed, or no snapshot has been verified yet. Run: kubectl sluice status OrderBook/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicebackupunverified
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceBackupsLost
        expr: max by (cluster, namespace, name) (label_replace(sluice_resource_condition{kind="OrderBook", type="BackupsIntact"}, "namespace", "$1", "exported_namespace", "(.+)")) == 0
        labels:
          severity: warning
          priority: P2
          kind: OrderBook
        annotations:
          summary: Retained backups of an order book cannot be restored.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}: In the last day, retained objects were found missing or damaged, or they need an encryption key that no Secret has. The restorable range leaves them out, and a new snapshot follows by itself. Run: kubectl sluice status OrderBook/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicebackupslost
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceBackupGaps
        expr: |-
          max by (cluster, namespace, name) (label_replace(sluice_orderbook_backup_gaps, "name", "$1", "pod", "(.+)-backup-0"))
          > max by (cluster, namespace, name) (label_replace(max_over_time(sluice_orderbook_backup_gaps[1h] offset 30m), "name", "$1", "pod", "(.+)-backup-0"))
        labels:
          severity: warning
          priority: P2
          kind: OrderBook
        annotations:
          summary: The recovery window has a new gap.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}: In the last 30 minutes, the backup pod found an interval that cannot be restored because objects are missing or damaged. Run: kubectl sluice status OrderBook/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicebackupgaps
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluicePublishingFailing
        expr: |-
          max by (cluster, namespace, name) (label_replace(sluice_resource_condition{kind="OrderBook", type="Published"}, "namespace", "$1", "exported_namespace", "(.+)")) == 0
          and on (cluster, namespace, name) sluice:resource_last_serving:timestamp_seconds{kind="OrderBook"} > 0
        for: 2m
        labels:
          severity: warning
          priority: P2
          kind: OrderBook
        annotations:
          summary: An order book cannot publish its trades.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}: Consumers receive no trades. Trades wait in the outbox, and new orders are rejected once it is full. Run: kubectl sluice status OrderBook/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicepublishingfailing
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluicePublishingLag
        expr: max by (cluster, namespace, name) (label_replace((sluice_orderbook_publish_lag_trades > 10000 or sluice_orderbook_publish_events_lag_commands) and sluice_orderbook_leads == 1, "name", "$1", "pod", "(.+)-[0-9]+")) > 10000
        for: 10m
        labels:
          severity: warning
          priority: P2
          kind: OrderBook
        annotations:
          summary: The broker is falling behind an order book.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}: More than 10,000 trades, or the account events of as many commands, are waiting for the broker. New orders are rejected once the outbox is full. Run: kubectl sluice status OrderBook/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicepublishinglag
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceHistoryLag
        expr: max by (cluster, namespace, name) (label_replace(sluice_history_lag_seconds, "name", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]{5}")) > 60
        for: 2m
        labels:
          severity: warning
          priority: P2
          kind: AppDeployment
        annotations:
          summary: A trade history is behind its order book.
          description: "AppDeployment {{ $labels.namespace }}/{{ $labels.name }}: Responses lack the fills of the last minutes, and report that they are incomplete. Run: kubectl sluice logs AppDeployment/{{ $labels.name }} --since 15m -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicehistorylag
          dashboard_url: /d/sluice-app-deployment?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceHistoryStopped
        expr: max by (cluster, namespace, name) (label_replace(sluice_history_stopped, "name", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]{5}")) > 0
        for: 1m
        labels:
          severity: critical
          priority: P1
          kind: AppDeployment
        annotations:
          summary: A trade history has a gap or contradicts its order book.
          description: "AppDeployment {{ $labels.namespace }}/{{ $labels.name }}: The history stores nothing new, and may show fills that the order book has lost. Run: kubectl sluice logs AppDeployment/{{ $labels.name }} --since 15m -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicehistorystopped
          dashboard_url: /d/sluice-app-deployment?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceCounterExhausted
        expr: max by (cluster, namespace, name, counter) (label_replace(sluice_counter_used_ratio, "namespace", "$1", "exported_namespace", "(.+)")) >= 1
        for: 1m
        labels:
          severity: critical
          priority: P1
          kind: SequenceCounter
        annotations:
          summary: A counter has reserved its last number.
          description: "SequenceCounter {{ $labels.namespace }}/{{ $labels.name }}, counter {{ $labels.counter }}: Every number is reserved. Requests are rejected once the replicas have issued their blocks. Run: kubectl sluice status SequenceCounter/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicecounterexhausted
          dashboard_url: /d/sluice-sequence-counter?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceCounterNearlyExhausted
        expr: max by (cluster, namespace, name, counter) (label_replace(sluice_counter_used_ratio, "namespace", "$1", "exported_namespace", "(.+)")) >= 0.9
        for: 1m
        labels:
          severity: warning
          priority: P2
          kind: SequenceCounter
        annotations:
          summary: A counter has reserved 90% of its numbers.
          description: "SequenceCounter {{ $labels.namespace }}/{{ $labels.name }}, counter {{ $labels.counter }}: At most 10% of the numbers remain. Run: kubectl sluice status SequenceCounter/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicecounternearlyexhausted
          dashboard_url: /d/sluice-sequence-counter?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceBookTransferIdsFilling
        expr: max by (cluster, namespace, name) (label_replace(sluice_orderbook_transfer_ids_used_ratio >= 0.8 and increase(sluice_orderbook_undated_transfers_total[1h]) > 0, "name", "$1", "pod", "(.+)-[0-9]+"))
        for: 1m
        labels:
          severity: warning
          priority: P2
          kind: OrderBook
        annotations:
          summary: An order book will soon refuse transfers without createdTime.
          description: "OrderBook {{ $labels.namespace }}/{{ $labels.name }}: The order book has used 80% of its capacity for transfer IDs, and has received transfers without `createdTime` in the last hour. At 100%, it refuses those with `SLUICE_TRANSFER_TOO_OLD`. Run: kubectl sluice book balances {{ $labels.name }} -o yaml -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicebooktransferidsfilling
          dashboard_url: /d/sluice-order-book?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceCPUUsageHigh
        expr: |-
          max by (cluster, namespace, name, kind) (label_replace(sluice_resource_active{kind="AppDeployment"}, "namespace", "$1", "exported_namespace", "(.+)")) and on (cluster, namespace, name) label_replace(sluice:pod_cpu_request:ratio > 0.9, "name", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]{5}")
          or max by (cluster, namespace, name, kind) (label_replace(sluice_resource_active{kind!="AppDeployment"}, "namespace", "$1", "exported_namespace", "(.+)")) and on (cluster, namespace, name) label_replace(sluice:pod_cpu_request:ratio > 0.9, "name", "$1", "pod", "(.+)-[0-9]+")
        for: 15m
        labels:
          severity: warning
          priority: P3
        annotations:
          summary: A container keeps using over 90% of its CPU request.
          description: "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }}: The container will slow down when its node is busy. Raise its CPU request, or add replicas. Run: kubectl top pod --containers -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicecpuusagehigh
          dashboard_url: /d/{{ if eq $labels.kind "AppDeployment" }}sluice-app-deployment{{ end }}{{ if eq $labels.kind "OrderBook" }}sluice-order-book{{ end }}{{ if eq $labels.kind "SequenceCounter" }}sluice-sequence-counter{{ end }}?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceMemoryUsageHigh
        expr: |-
          max by (cluster, namespace, name, kind) (label_replace(sluice_resource_active{kind="AppDeployment"}, "namespace", "$1", "exported_namespace", "(.+)")) and on (cluster, namespace, name) label_replace(sluice:pod_memory_limit:ratio > 0.9, "name", "$1", "pod", "(.+)-[a-z0-9]+-[a-z0-9]{5}")
          or max by (cluster, namespace, name, kind) (label_replace(sluice_resource_active{kind!="AppDeployment"}, "namespace", "$1", "exported_namespace", "(.+)")) and on (cluster, namespace, name) label_replace(sluice:pod_memory_limit:ratio > 0.9, "name", "$1", "pod", "(.+)-[0-9]+")
        for: 15m
        labels:
          severity: warning
          priority: P2
        annotations:
          summary: A container keeps using over 90% of its memory limit.
          description: "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }}: The container is killed if it reaches the limit. Raise its memory limit, or look for a leak. Run: kubectl top pod --containers -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicememoryusagehigh
          dashboard_url: /d/{{ if eq $labels.kind "AppDeployment" }}sluice-app-deployment{{ end }}{{ if eq $labels.kind "OrderBook" }}sluice-order-book{{ end }}{{ if eq $labels.kind "SequenceCounter" }}sluice-sequence-counter{{ end }}?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceCertificateExpiryImminent
        expr: sluice:certificate_expiry_timestamp_seconds:min - time() < 6 * 3600
        for: 1m
        labels:
          severity: critical
          priority: P1
        annotations:
          summary: A TLS certificate expires within 6 hours, or has expired.
          description: "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }}: A pod serves a certificate with less than 6 hours left. After that, clients cannot connect and pods cannot start. Run: kubectl sluice status {{ $labels.kind }}/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicecertificateexpiryimminent
          dashboard_url: /d/{{ if eq $labels.kind "AppDeployment" }}sluice-app-deployment{{ end }}{{ if eq $labels.kind "OrderBook" }}sluice-order-book{{ end }}{{ if eq $labels.kind "SequenceCounter" }}sluice-sequence-counter{{ end }}?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceCertificateExpiring
        expr: sluice:certificate_expiry_timestamp_seconds:min - time() < 7 * 86400
        for: 1m
        labels:
          severity: warning
          priority: P3
        annotations:
          summary: A TLS certificate expires within 7 days.
          description: "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }}: A pod serves a certificate with less than 7 days left. Run: kubectl sluice status {{ $labels.kind }}/{{ $labels.name }} -n {{ $labels.namespace }}"
          runbook_url: docs/operations/runbooks.md#sluicecertificateexpiring
          dashboard_url: /d/{{ if eq $labels.kind "AppDeployment" }}sluice-app-deployment{{ end }}{{ if eq $labels.kind "OrderBook" }}sluice-order-book{{ end }}{{ if eq $labels.kind "SequenceCounter" }}sluice-sequence-counter{{ end }}?var-namespace={{ $labels.namespace }}&var-name={{ $labels.name }}{{ with $labels.cluster }}&var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceOperatorDown
        expr: |-
          max by (cluster) (leader_election_master_status{name="sluice-operator"}) == 0
          or absent(max by (cluster) (leader_election_master_status{name="sluice-operator"}))
        for: 2m
        labels:
          severity: critical
          priority: P1
        annotations:
          summary: No operator pod is leading.
          description: "Workloads keep serving, but rollouts, scaling and status updates have stopped, and most other Sluice alerts cannot fire. Run: kubectl sluice status operator"
          runbook_url: docs/operations/runbooks.md#sluiceoperatordown
          dashboard_url: /d/sluice-operator{{ with $labels.cluster }}?var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceReconcileErrors
        expr: |-
          sum by (cluster) (rate(controller_runtime_reconcile_errors_total[5m]) and on (cluster, namespace, pod) leader_election_master_status{name="sluice-operator"})
          / sum by (cluster) (rate(controller_runtime_reconcile_total[5m]) and on (cluster, namespace, pod) leader_election_master_status{name="sluice-operator"}) > 0.1
        for: 15m
        labels:
          severity: warning
          priority: P2
        annotations:
          summary: More than 10% of reconciles fail.
          description: "Reconciles keep failing, so changes to some resources are delayed or have no effect. Run: kubectl sluice logs operator --since 15m"
          runbook_url: docs/operations/runbooks.md#sluicereconcileerrors
          dashboard_url: /d/sluice-operator{{ with $labels.cluster }}?var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceNodeSuspect
        expr: max by (cluster, node) (label_replace(sluice_orderbook_node_suspect, "node", "$1", "exported_node", "(.+)")) == 1
        labels:
          severity: warning
          priority: P2
        annotations:
          summary: A node shows signs of failure.
          description: "Node {{ $labels.node }}: An order book member on the node has a slow disk, disk errors or flapping readiness. Its order book moves leadership to another node. Run: kubectl sluice fleet nodes -A"
          runbook_url: docs/operations/runbooks.md#sluicenodesuspect
          dashboard_url: /d/sluice-fleet{{ with $labels.cluster }}?var-cluster={{ urlquery . }}{{ end }}
      - alert: SluiceNodeUnreachable
        expr: max by (cluster, node) (label_replace(sluice_node_reachable, "node", "$1", "exported_node", "(.+)")) == 0
        for: 1m
        labels:
          severity: warning
          priority: P2
        annotations:
          summary: A node is unreachable.
          description: "Node {{ $labels.node }}: The kubelet has stopped reporting. Order book and counter pods on the node are not replaced until it returns or is marked out of service. Run: kubectl sluice fleet -A --unhealthy"
          runbook_url: docs/operations/runbooks.md#sluicenodeunreachable
          dashboard_url: /d/sluice-fleet{{ with $labels.cluster }}?var-cluster={{ urlquery . }}{{ end }}
