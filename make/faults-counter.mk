## Fault injection: SequenceCounter
.PHONY: counter-model counter-faults counter-move counter-upgrade counter-no-api counter-stores counter-outages check-histories

counter-model: $(READY) ## Check 142,000 fault schedules in virtual time
	@$(LONG_TESTS) --only model

counter-faults: $(READY) ## Kill, pause and partition replicas under load, or fail their store over [NUMBERS=1e7 FAULTS=30 ORDERING=Strict STORE=Lease FAILOVERS=50 SEED=1]
	@$(NODE) workloads/sequence-counter/testing/faults/main.ts --numbers $(or $(NUMBERS),1e7) --faults $(or $(FAULTS),30) --ordering $(or $(ORDERING),Strict) $(if $(STORE),--store $(STORE)) $(if $(FAILOVERS),--failovers $(FAILOVERS) --seed $(or $(SEED),1))

counter-move: $(READY) ## Migrate the ledger through all stores under load, with a crash at every step
	@$(NODE) workloads/sequence-counter/testing/faults/main.ts --campaign moves

counter-upgrade: $(READY) ## Measure the effect of rolling upgrades and holder failures on clients [TIMES=10]
	@$(NODE) workloads/sequence-counter/testing/faults/main.ts --campaign upgrades --times $(or $(TIMES),10)

counter-no-api: $(READY) ## Serve numbers while the API server is paused [MINUTES=5 ORDERING=Strict REPLICAS=3]
	@$(NODE) workloads/sequence-counter/testing/faults/main.ts --campaign no-api --minutes $(or $(MINUTES),5) --ordering $(or $(ORDERING),Strict) --replicas $(or $(REPLICAS),3)

counter-stores: $(READY) ## Change spec.store on the kind cluster under load while pods are killed [MOVES=8]
	@$(DRILL) $@

counter-outages: $(READY) ## Upgrade a counter and kill its holder repeatedly on the kind cluster [OUTAGES=30]
	@$(DRILL) $@

check-histories: $(READY) ## Check the numbers that clients recorded for duplicates, order and gaps [FILE=x.jsonl REQUIRE=unique STEP=1]
	@$(NODE) workloads/sequence-counter/testing/histories/main.ts "$(FILE)" --require $(or $(REQUIRE),unique) --step $(or $(STEP),1)
