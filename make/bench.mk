## Benchmarks
.PHONY: headlines bench bench-runtime bench-accounts bench-members bench-rest bench-restore bench-history bench-counter ab bench-rollouts bench-apps tenants soak oracle
# bench/README.md explains these variables.
export RESOURCES ROUNDS ONLY IDLE
bench-%: export WRITE ?= 1
headlines: export WRITE ?= 1

bench: bench-runtime bench-members bench-rest bench-counter ## Run the runtime, order book and counter benchmarks in turn; takes about 25 minutes

headlines: $(READY) ## Measure sustained rates and interruptions, and compare with etcd [DURATION=300 ROUNDS=5 ONLY=sustained|standalone|etcd|failover|drills]
	@$(NODE) bench/headlines/main.ts

bench-runtime: $(READY) ## Compare one operator on the Sluice runtime and on controller-runtime [RESOURCES=1000 ROUNDS=3 ONLY=a,b IDLE=300]
	@$(NODE) bench/runtime/main.ts

bench-accounts: $(READY) ## Measure the cost of balances and fees, and compare it with exchange-core [ROUNDS=9]
	@ROUNDS=$(or $(ROUNDS),9) $(NODE) bench/order-book/accounts/main.ts

bench-members: $(READY) ## Compare three members with one member and with the bare replicated log [ROUNDS=3]
	@ROUNDS=$(or $(ROUNDS),3) $(NODE) bench/order-book/members.ts

bench-rest: $(READY) ## Compare durable REST orders with an empty fastify route and node:http [ROUNDS=3 TRACING=1]
	@ROUNDS=$(or $(ROUNDS),3) $(NODE) bench/order-book/rest/$(if $(filter 1,$(TRACING)),tracing-cost,rest).ts

bench-restore: $(READY) ## Measure the time and peak memory of a restore [ORDERS=1000000]
	@$(NODE) bench/order-book/restore.ts --orders $(or $(ORDERS),1000000)

bench-history: $(READY) ## Measure the history's latency and ingest rate, and the cost of account events [ROUNDS=3 ONLY=latency,reads,ingest,book]
	@$(NODE) bench/trade-history/main.ts

bench-counter: $(READY) ## Compare counter throughput over HTTP with Redis and PostgreSQL, or of many series with one [ROUNDS=3 SERIES=24000]
	@ROUNDS=$(or $(ROUNDS),3) SERIES=$(SERIES) $(NODE) bench/sequence-counter/$(if $(SERIES),series,main).ts

ab: $(READY) ## Load a counter with ApacheBench [REQUESTS=100000]
	@$(NODE) bench/sequence-counter/ab.ts --requests $(or $(REQUESTS),100000)

bench-rollouts: $(READY) ## Count the streams that a Deployment and an AppDeployment interrupt, for five servers [STREAMS=20]
	@$(NODE) bench/rollouts/main.ts --only '$(ONLY)' --streams $(or $(STREAMS),20)

bench-apps: $(READY) ## Measure the operator with many AppDeployments on an API server without nodes [APPS=500 ROLLOUT=0]
	@$(NODE) bench/soak/apps.ts --apps $(or $(APPS),500) $(if $(filter 0,$(ROLLOUT)),--skip-rollout)

tenants: $(READY) ## Measure the operator with many releases of the tenant chart on an API server without nodes [COUNT=120]
	@$(NODE) bench/soak/tenants.ts --count $(or $(COUNT),120)

soak: $(READY) ## Check the operator for memory leaks under churn and API server restarts [MINUTES=60]
	@$(NODE) bench/soak/main.ts --minutes $(or $(MINUTES),60)

oracle: $(READY) ## Replay a workload of the public matching engine benchmark: make -s oracle FILE=x.cols.zst
	@$(NODE) test-harness/order-book-verification/oracle/main.ts "$(FILE)"
