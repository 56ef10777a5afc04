# Sluice. `make help` lists every verb. Every recipe runs under the Node 24 that npm installs, whatever the machine has.
SHELL := /bin/bash
.DEFAULT_GOAL := help
NODE := node_modules/.bin/node
VITEST := $(NODE) node_modules/vitest/vitest.mjs run
SHORT_TESTS := SLUICE_TEST_TIER=short $(NODE) hack/test/main.ts
LONG_TESTS := SLUICE_TEST_TIER=long $(NODE) hack/test/main.ts
READY := node_modules/.package-lock.json

$(READY): package-lock.json
	@command -v npm >/dev/null || { echo "npm is missing: install Node.js with npm (any version from 20 on; Sluice brings its own Node 24)" >&2; exit 1; }
	npm ci --no-fund --no-audit --loglevel=error
	@touch $@

.PHONY: help
help: ## List every verb
	@awk 'BEGIN {FS = ":.*## "} /^## / {printf "\n%s\n", substr($$0, 4)} /^[a-zA-Z0-9_-]+:.*## / {gsub(/[$$][$$]/, "$$", $$2); printf "  %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

## Main job
.PHONY: demo demo-clean gateway
demo: $(READY) ## From nothing: cluster, operator, the three resources, load, rollouts; prints the figures
	@$(NODE) hack/demo/main.ts

gateway: $(READY) ## A Gateway in the kind cluster, to try spec.expose of an AppDeployment with
	@$(NODE) hack/gateway/main.ts

demo-clean: $(READY) ## Remove the demo's resources (the cluster stays; see kind-down)
	@$(NODE) hack/demo/main.ts clean

## Tests
.PHONY: check watch test test-long api-check api-snapshot unit coverage seeded-bugs integration kind-e2e campaign watch-faults freezes leadership differential fuzz kills port-abuse hostile counter-model counter-move counter-stores counter-upgrade counter-no-api check-histories counter-faults counter-outages book-logsim book-failover book-upgrade book-scale book-regions rollouts hold rollout-times conformance lint
check: $(READY) ## What your change breaks, in half a minute: lint, types, imports, generated files, nearest tests
	@$(NODE) hack/test/check.ts

watch: $(READY) ## Unit tests that each change reaches, as you save
	@$(NODE) node_modules/vitest/vitest.mjs watch --project unit --changed main

test: $(READY) ## Every suite in its short form, including end-to-end tests on kind: STAGES=unit,e2e selects stages
	@$(SHORT_TESTS) $(if $(STAGES),--only $(STAGES))

test-long: $(READY) ## Every suite in its full form, plus fault campaigns and fuzzing: STAGES=unit,e2e selects stages
	@$(LONG_TESTS) $(if $(STAGES),--only $(STAGES))

unit: $(READY) ## Unit and property tests; needs no Go, Python or server
	@$(SHORT_TESTS) --only unit

coverage: $(READY) ## Coverage of unit and integration tests; fails below the recorded thresholds, which RAISE=1 updates
	@$(VITEST) --project unit --project integration --coverage

seeded-bugs: $(READY) ## Plant every seeded bug and check that its test fails
	@$(LONG_TESTS) --only seeded-bugs

integration: $(READY) ## Tests against real processes and servers on loopback
	@$(SHORT_TESTS) --only integration

kind-e2e: $(READY) ## End-to-end tests on the kind cluster, which is created if needed
	@$(SHORT_TESTS) --only e2e

api-check: $(READY) ## Fail if the public API removes or narrows anything in the committed snapshot
	@$(NODE) hack/compatibility/main.ts

api-snapshot: $(READY) ## Record additions to the public API in the snapshot
	@$(NODE) hack/compatibility/main.ts --update

# RUNS=10000 SEED=… KIND=OrderBook
export RUNS SEED KIND
campaign: $(READY) ## Fault campaign over the three controllers: RUNS=10000, or SEED=… to replay one, KIND=OrderBook
	@$(NODE) hack/campaign/main.ts

watch-faults: $(READY) ## FAULTS=1000 faults of watches on a real API server, then every cache compared with a list
	@FAULTS=$(or $(FAULTS),1000) $(VITEST) --project integration operator/runtime/faults/watch-faults

freezes: $(READY) ## RUNS=200 freezes of a leader under constant writes; counts what was accepted too late
	@FREEZES=$(or $(RUNS),200) $(VITEST) --project integration operator/runtime/faults/frozen-leader

leadership: $(READY) ## REPEATS=50 hand-overs and fail-overs on the kind cluster, with their times
	@REPEATS=$(or $(REPEATS),50) $(VITEST) --project e2e-faults test-e2e/leadership.test.ts

differential: $(READY) ## The matching engine against the reference matcher: MESSAGES=1e8 SEEDS=100
	@$(NODE) workloads/order-book-verification/differential/main.ts --messages $(or $(MESSAGES),1e6) --seeds $(or $(SEEDS),10)

fuzz: $(READY) ## Both parsers of the order book, guided by coverage: MINUTES=10
	@$(NODE) workloads/order-book-verification/fuzz/main.ts --minutes $(or $(MINUTES),10)

kills: $(READY) ## KILLS=300 kill -9 of book and broker under load; counts what was lost, doubled or missing
	@$(NODE) workloads/order-book-verification/kills/main.ts --kills $(or $(KILLS),300)

counter-model: $(READY) ## 102,000 schedules of faults against the counter, in virtual time
	@$(LONG_TESTS) --only model

check-histories: $(READY) ## Whether what clients of any counter recorded is unique, session, strict, gapless: FILE=x.jsonl REQUIRE=unique STEP=1
	@$(NODE) hack/histories/main.ts "$(FILE)" --require $(or $(REQUIRE),unique) --step $(or $(STEP),1)

counter-move: $(READY) ## The ledger of a counter goes through all stores under load, with a kill -9 at every step of a move
	@$(NODE) hack/counter-faults/main.ts --campaign moves

counter-upgrade: $(READY) ## What rolling upgrades, and holders that are killed or paused, cost the clients of a counter: TIMES=10
	@$(NODE) hack/counter-faults/main.ts --campaign upgrades --times $(or $(TIMES),10)

counter-no-api: $(READY) ## A counter with ordering Unique goes on without the API server: MINUTES=10
	@$(NODE) hack/counter-faults/main.ts --campaign no-api --minutes $(or $(MINUTES),10)

counter-stores: $(READY) ## On the kind cluster, spec.store of a counter goes from store to store under load, and pods die: MOVES=8
	@$(NODE) hack/counter-move/main.ts --moves $(or $(MOVES),8)

counter-faults: $(READY) ## Replicas of a counter are killed, paused and cut off while clients take numbers by the thousand: NUMBERS=1e7 FAULTS=30 ORDERING=Strict STORE=Lease
	@$(NODE) hack/counter-faults/main.ts --numbers $(or $(NUMBERS),1e7) --faults $(or $(FAULTS),30) --ordering $(or $(ORDERING),Strict) --store $(or $(STORE),Lease)

counter-outages: $(READY) ## On the kind cluster, a counter is upgraded and loses its holder, again and again, while clients take numbers: OUTAGES=30
	@$(NODE) hack/counter-outages/main.ts --outages $(or $(OUTAGES),30) --only '$(ONLY)'

book-logsim: $(READY) ## Three members of a book over a simulated log that fails in all ways: RUNS=2000, or RUNS=1 SEED=… to replay one
	@$(NODE) workloads/order-book-verification/members/main.ts --runs $(or $(RUNS),200) --seed $(or $(SEED),1)

book-failover: $(READY) ## A book with three members on the kind cluster loses its leader again and again, under orders: FAILURES=20 RATE=160; Ctrl-C judges what was done
	@$(NODE) hack/book-failover/main.ts --failures $(or $(FAILURES),20) $(if $(RATE),--rate $(RATE))

book-upgrade: $(READY) ## All members of a book are replaced, one after the other, again and again, under orders: ROLLS=5
	@$(NODE) hack/book-failover/rolls.ts --rolls $(or $(ROLLS),5)

book-scale: $(READY) ## A book goes from one member to three, five, three and one, under orders: ORDERS=1000000 that stay open
	@$(NODE) hack/book-failover/scale.ts --orders $(or $(ORDERS),100000)

book-regions: $(READY) ## Nine members of a book in three regions lose the region of the leader, and get it back, under orders: LOSSES=3
	@$(NODE) hack/book-failover/regions.ts --losses $(or $(LOSSES),3)

rollouts: $(READY) ## Two apps are rolled out in all ways, under as many requests as they answer: ROLLOUTS=20 REQUESTS=1000000
	@$(NODE) hack/rollouts/main.ts --rollouts $(or $(ROLLOUTS),20) --requests $(or $(REQUESTS),1000000)

hold: $(READY) ## Clients hold streams and slow requests over a scale-down, an eviction, a killed operator and a rollout: CONNECTIONS=2200 THROUGH=gateway
	@$(NODE) hack/rollouts/hold.ts --connections $(or $(CONNECTIONS),2200) --through $(or $(THROUGH),service)

conformance: $(READY) ## The suite of the Gateway API asks the Gateway in the kind cluster, before, during and after a canary
	@SLUICE_TEST_TIER=long $(VITEST) --project e2e test-e2e/gateway-conformance.test.ts

rollout-times: $(READY) ## How long idle pods stay, and clients meet a version that has turned bad: ROUNDS=20
	@$(NODE) hack/rollouts/times.ts --rounds $(or $(ROUNDS),20)

hostile: $(READY) ## Hostile objects on a real API server and bad clients at every port: FOREIGN=1000 CONNECTIONS=10000 SECONDS=5
	@$(NODE) hack/hostile/main.ts --foreign $(or $(FOREIGN),1000) --connections $(or $(CONNECTIONS),10000) --seconds $(or $(SECONDS),5)

port-abuse: $(READY) ## Bad clients against every port of every program: CONNECTIONS=10000 SECONDS=5 ONLY=order-book,go-app
	@$(NODE) hack/port-abuse/main.ts --connections $(or $(CONNECTIONS),10000) --seconds $(or $(SECONDS),5) $(if $(ONLY),--only $(ONLY))

lint: $(READY) ## Lint, format, imports and types
	@$(SHORT_TESTS) --only lint,imports,types

## Measurements
.PHONY: bench ab bench-runtime bench-micro bench-engine bench-journal bench-log bench-members bench-rest bench-binary bench-readers bench-publish bench-counter bench-apps bench-rollouts soak oracle
# RESOURCES=1000,10000 ROUNDS=3 ONLY=a,b IDLE=300: what they mean is in bench/README.md
export RESOURCES ROUNDS ONLY IDLE
bench: bench-runtime bench-micro bench-engine bench-journal bench-log bench-members bench-rest bench-binary bench-readers bench-publish bench-counter ## All of these, one after the other: an hour

bench-runtime: $(READY) ## The same operator in seven runtimes, side by side: RESOURCES=1000 ROUNDS=3 ONLY=a,b IDLE=300
	@$(NODE) bench/runtime/main.ts

bench-micro: $(READY) ## Single parts of the runtime: transport, watch, caches, queue
	@$(NODE) bench/runtime/micro/main.ts

bench-engine: $(READY) ## Our matching engine beside C++ std::map, three Rust and three npm engines: ROUNDS=5
	@ROUNDS=$(or $(ROUNDS),5) WRITE=1 $(NODE) bench/order-book/main.ts

bench-journal: $(READY) ## Durable orders per second in process, latency at half load, recovery: ROUNDS=3
	@ROUNDS=$(or $(ROUNDS),3) WRITE=1 $(NODE) bench/order-book/journal.ts

bench-log: $(READY) ## The replicated log beside JetStream: batches per second, and silence after a kill of the leader: ROUNDS=3
	@ROUNDS=$(or $(ROUNDS),3) WRITE=1 $(NODE) bench/order-book/log/main.ts

bench-members: $(READY) ## A book with three members beside one that is alone, and beside the log without a book: ROUNDS=3
	@ROUNDS=$(or $(ROUNDS),3) WRITE=1 $(NODE) bench/order-book/members.ts

bench-rest: $(READY) ## Durable REST orders per second, beside an empty fastify route and bare node:http: ROUNDS=3
	@ROUNDS=$(or $(ROUNDS),3) WRITE=1 $(NODE) bench/order-book/rest.ts

bench-binary: $(READY) ## Durable orders per second through the binary port: ROUNDS=3
	@ROUNDS=$(or $(ROUNDS),3) WRITE=1 $(NODE) bench/order-book/binary.ts

bench-readers: $(READY) ## What 1 and 100 WebSocket readers of every change cost the orders, and how late they are told: ROUNDS=3
	@ROUNDS=$(or $(ROUNDS),3) WRITE=1 $(NODE) bench/order-book/fan-out.ts

bench-publish: $(READY) ## A backlog of 300,000 trades on its way to NATS and Redis
	@WRITE=1 $(NODE) bench/order-book/publish.ts

ab: $(READY) ## Apache's ab asks a counter for numbers: REQUESTS=100000
	@$(NODE) bench/sequence-counter/ab.ts --requests $(or $(REQUESTS),100000)

bench-counter: $(READY) ## Numbers per second over HTTP, beside Redis and PostgreSQL: ROUNDS=3
	@ROUNDS=$(or $(ROUNDS),3) WRITE=1 $(NODE) bench/sequence-counter/main.ts

bench-rollouts: $(READY) ## Streams that a rollout cuts, of servers in four languages and of nginx: by Deployments and by an AppDeployment: STREAMS=20
	@$(NODE) bench/rollouts/main.ts --only '$(ONLY)' --streams $(or $(STREAMS),20)

bench-apps: $(READY) ## The operator with many apps, on an API server without nodes: APPS=500
	@$(NODE) bench/soak/apps.ts --apps $(or $(APPS),500)

soak: $(READY) ## The operator under churn for MINUTES=60: slopes of memory, sockets and timers, beside a quiet one
	@$(NODE) bench/soak/main.ts --minutes $(or $(MINUTES),60)

oracle: $(READY) ## Play a workload of the public matching-engine benchmark: make -s oracle FILE=x.cols.zst
	@$(NODE) workloads/order-book-verification/oracle/main.ts "$(FILE)"

## Cluster
.PHONY: kind-up kind-down kind-load kind-env kind-status control-plane
kind-up: $(READY) ## A kind cluster of 4 nodes in 3 regions; repairs a broken one, does nothing when it is up
	@$(NODE) hack/cluster/main.ts up

kind-down: $(READY) ## Delete the cluster (ENGINE=1 also stops the private container engine)
	@$(NODE) hack/cluster/main.ts down $(if $(ENGINE),--engine)

kind-load: $(READY) ## Load images into the cluster: make kind-load IMAGES="a:1 b:2"
	@$(NODE) hack/cluster/main.ts load $(IMAGES)

kind-env: $(READY) ## Shell exports for docker, kind and kubectl: eval "$$(make -s kind-env)"
	@$(NODE) hack/cluster/main.ts env

kind-status: $(READY) ## What is up, where it lives
	@$(NODE) hack/cluster/main.ts status

control-plane: $(READY) ## Only etcd, kube-apiserver and controller-manager, on loopback, until Ctrl-C
	@$(NODE) hack/control-plane/main.ts up

## Operator
.PHONY: generate images packages deploy undeploy format
generate: $(READY) ## Write CRDs, reference pages, samples and dashboards from their one source
	@$(NODE) hack/generate/main.ts

images: $(READY) ## Build all images
	@$(NODE) hack/images/main.ts build

packages: $(READY) ## Pack the runtime, the API and the clients for projects of your own, into dist/packages
	@$(NODE) hack/packages/main.ts

deploy: $(READY) ## Build, load and install the operator into the kind cluster: WATCH_NAMESPACES=a,b for rights in these only
	@$(NODE) hack/deploy/main.ts $(if $(WATCH_NAMESPACES),--watch-namespaces "$(WATCH_NAMESPACES)")

undeploy: $(READY) ## Remove the operator (fails while resources still need it)
	@$(NODE) hack/deploy/main.ts --undeploy

format: $(READY) ## Format and mend what lint can mend
	@node_modules/.bin/biome check --write .
