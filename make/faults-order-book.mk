## Fault injection: OrderBook
.PHONY: differential fuzz bounded-work worst-inputs kills book-logsim book-failover book-upgrade book-scale book-regions backup-drill backup-aging node-drill book-lease dr-drill history-drill

differential: $(READY) ## Compare the matching engine with the reference matcher [MESSAGES=1e6 SEEDS=10]
	@$(NODE) test-harness/order-book-verification/differential/main.ts --messages $(or $(MESSAGES),1e6) --seeds $(or $(SEEDS),10)

fuzz: $(READY) ## Fuzz the REST and binary parsers [MINUTES=10]
	@$(NODE) test-harness/order-book-verification/fuzz/main.ts --minutes $(or $(MINUTES),10)

bounded-work: $(READY) ## Drive an order book to its limits under a 256 MB heap, then replay its journal [SEED=1]
	@$(NODE) test-harness/order-book-verification/bounded-work/main.ts --seed $(or $(SEED),1)

worst-inputs: $(READY) ## Search for the orders that cost a default order book the most CPU time and memory [SEED=1 TRIALS=40]
	@$(NODE) test-harness/order-book-verification/worst-inputs/main.ts --seed $(or $(SEED),1) --trials $(or $(TRIALS),40)

kills: $(READY) ## Kill the order book and its broker under load, and count lost or duplicated orders and trades [KILLS=300 BROKER=nats|redis|kafka]
	@$(NODE) test-harness/order-book-verification/kills/main.ts --kills $(or $(KILLS),300) --broker $(or $(BROKER),nats)

book-logsim: $(READY) ## Run three members on a simulated replicated log with faults [RUNS=200 SEED=1]
	@$(NODE) test-harness/order-book-verification/members/main.ts --runs $(or $(RUNS),200) --seed $(or $(SEED),1)

book-failover: $(READY) ## Kill the leader of three members repeatedly on the kind cluster; Ctrl-C stops early and prints the result [FAILURES=20 RATE=160]
	@$(DRILL) $@

book-upgrade: $(READY) ## Replace all members repeatedly under load [ROLLS=5]
	@$(DRILL) $@

book-scale: $(READY) ## Scale from one member to three, five, three, one and three under load [ORDERS=100000]
	@$(DRILL) $@

book-regions: $(READY) ## Fail the leader's region in a nine-member order book under load [LOSSES=3]
	@$(DRILL) $@

backup-drill: $(READY) ## Check restores from a real S3 server against a client's ledger, under load and faults [CYCLES=30 SEED=1]
	@$(NODE) workloads/order-book/backup/testing/drill/main.ts --cycles $(or $(CYCLES),30) --seed $(or $(SEED),1)

backup-aging: $(READY) ## Check that memory, requests and lag stay flat as backups age in virtual time [DAYS=30]
	@$(NODE) --expose-gc --max-old-space-size=256 workloads/order-book/backup/testing/aging/main.ts --days $(or $(DAYS),30)

node-drill: $(READY) ## Watch healthy nodes under load, then throttle the leader's disk and evacuate its node [MINUTES=15]
	@$(DRILL) $@

book-lease: $(READY) ## Pause the API server under a primary, then cut it off from its bucket and promote its standby [MINUTES=5]
	@$(DRILL) $@

dr-drill: $(READY) ## Lose a second kind cluster under load, promote its standby, and measure the RPO and RTO
	@$(DRILL) $@

history-drill: $(READY) ## Check the trade history against a client's ledger through kills, a data loss and a restore [TRADES=200000 SEED=1]
	@$(NODE) workloads/trade-history/testing/drill/main.ts --trades $(or $(TRADES),200000) --seed $(or $(SEED),1)
