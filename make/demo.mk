## Demo
.PHONY: demo demo-clean gateway dashboard-images

demo: $(READY) ## Run all three resources under load on a local kind cluster, and print the results [COMPILE_PROMETHEUS=1]
	@$(NODE) hack/local/demo/main.ts $(if $(COMPILE_PROMETHEUS),--compile-prometheus)

demo-clean: $(READY) ## Delete the demo's resources; the cluster stays
	@$(NODE) hack/local/demo/main.ts clean

gateway: $(READY) ## Install a Gateway in the kind cluster, for trying spec.expose
	@$(NODE) hack/local/gateway/main.ts

dashboard-images: $(READY) ## Render the Grafana dashboards in Chromium: PROMETHEUS=url [NAMESPACE=name MINUTES=30]
	@$(NODE) hack/local/dashboards/main.ts --prometheus "$(PROMETHEUS)" --namespace "$(NAMESPACE)" --minutes "$(MINUTES)"
