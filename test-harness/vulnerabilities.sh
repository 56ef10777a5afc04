#!/usr/bin/env bash
# Checks the npm packages and the Go programs for known vulnerabilities. It needs the npm registry and vuln.go.dev, and
# its result changes without a commit, so it is not part of `make test`.
set -u
cd "$(dirname "$0")/.." || exit

status=0
npm audit --audit-level=high || status=1
for module in workloads/*/go.mod; do
  go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 -C "$(dirname "$module")" ./... || status=1
done
exit "$status"
