## Fault injection: operator and rollouts
.PHONY: campaign watch-faults freezes leadership hostile port-abuse leak-check rollouts hold evictions rollout-times drain-injection release-gates velero cert-manager prometheus-operator conformance foreign-cluster laptop operator-upgrade busy-nodes alert-drill fleet fleet-kind tenant-release

campaign: $(READY) ## Inject faults into the controllers on a simulated API server [RUNS=10000 SEED=n KIND=OrderBook|Lifecycle]
	@$(NODE) operator/controllers/testing/campaign-runner/main.ts

watch-faults: $(READY) ## Break watches on a real API server, then compare each cache with a list [FAULTS=1000]
	@FAULTS=$(or $(FAULTS),1000) $(VITEST) --project integration operator/runtime/faults/watch-faults

freezes: $(READY) ## Freeze the leading operator under load, and count writes that it made too late [RUNS=200]
	@FREEZES=$(or $(RUNS),200) $(VITEST) --project integration operator/runtime/faults/frozen-leader

leadership: $(READY) ## Measure operator leader handovers and failovers on the kind cluster [REPEATS=50]
	@REPEATS=$(or $(REPEATS),50) $(VITEST) --project e2e-faults test-e2e/leadership.test.ts

hostile: $(READY) ## Test the operator with malformed objects and every port with misbehaving clients [FOREIGN=1000 CONNECTIONS=10000 SECONDS=5]
	@SLUICE_TEST_TIER=long $(VITEST) --project integration operator/security operator/controllers/testing/foreign-objects >&2
	@$(NODE) test-harness/hostile/main.ts --foreign $(or $(FOREIGN),1000) --connections $(or $(CONNECTIONS),10000) --seconds $(or $(SECONDS),5)

port-abuse: $(READY) ## Test every port of every program with misbehaving clients [CONNECTIONS=10000 SECONDS=5 ONLY=order-book,go-app]
	@$(NODE) test-harness/port-abuse/main.ts --connections $(or $(CONNECTIONS),10000) --seconds $(or $(SECONDS),5) $(if $(ONLY),--only $(ONLY))

leak-check: $(READY) ## Check the order book, counter and operator for memory leaks [ONLY="book-nats counter"]
	@$(NODE) test-harness/leak-check/main.ts $(if $(ONLY),--only $(ONLY))

rollouts: $(READY) ## Roll out two apps with every strategy under full load [ROLLOUTS=20 REQUESTS=1000000]
	@$(DRILL) $@

hold: $(READY) ## Keep streams open across a scale-in, an eviction, an operator crash and a rollout [CONNECTIONS=2200 THROUGH=gateway]
	@$(DRILL) $@

evictions: $(READY) ## Evict the only pod behind a gateway, and release three versions under evictions and an autoscaler
	@$(DRILL) $@

rollout-times: $(READY) ## Measure how long idle pods drain and how long a failing version gets traffic [ROUNDS=20]
	@$(DRILL) $@

drain-injection: $(READY) ## Roll out nginx, gRPC, data stores, an Argo Rollout and servers behind gateways with and without the drain agent [ONLY=methods|defaults|gateways THROUGH=envoy]
	@$(DRILL) $@

release-gates: $(READY) ## Release with migrations, smoke tests and configuration changes while the operator is killed [SEED=1]
	@$(DRILL) $@

velero: $(READY) ## Back up a namespace with all three resources with Velero, delete it, and restore it
	@$(DRILL) $@

cert-manager: $(READY) ## Let cert-manager issue and renew the certificate of an order book under load [MEMBERS=3]
	@$(DRILL) $@

prometheus-operator: $(READY) ## Scrape through the PodMonitors and fire an alert with the Prometheus Operator
	@$(DRILL) $@

conformance: $(READY) ## Run the Gateway API conformance suite before, during and after a canary
	@SLUICE_TEST_TIER=long $(VITEST) --project e2e test-e2e/gateway-conformance.test.ts

laptop: $(READY) ## Run the README's commands as an unprivileged user of Docker; deletes the kind cluster
	@$(NODE) test-e2e/drills/laptop/main.ts

foreign-cluster: $(READY) ## Install a release with Helm on a second, IPv6-only kind cluster with restrictive settings, and use it [KEEP=1]
	@$(DRILL) $@

operator-upgrade: $(READY) ## Upgrade from the previous release under load; replaces the operator of the kind cluster
	@$(DRILL) $@

busy-nodes: $(READY) ## Count leader changes of a counter and an order book while CPU-bound pods fill every node [MINUTES=5]
	@$(DRILL) $@

alert-drill: $(READY) ## Inject faults on the kind cluster, and follow each from its alert to its remedy [ONLY=app-crash,upgrades]
	@$(DRILL) $@

fleet: $(READY) ## Upgrade random fleets with pins, windows, failures and restarts on a simulated API server [RESOURCES=1000 SEEDS=50 FIRST=1]
	@$(NODE) operator/controllers/fleet-upgrade/testing/main.ts --resources $(or $(RESOURCES),1000) --seeds $(or $(SEEDS),50) --first $(or $(FIRST),1)

fleet-kind: $(READY) ## Upgrade six order books and counters under load with a FleetUpgrade, and halt a broken version
	@$(DRILL) $@

tenant-release: $(READY) ## Release three versions to five tenants under open streams, with Prometheus, and undo the faulty one
	@$(DRILL) $@
