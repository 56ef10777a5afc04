#!/usr/bin/env bash
# Counts the lines of the product, the tests and the harness, and the words of the manual, at each given commit.
set -euo pipefail
cd "$(dirname "$0")/../../.."

printf '%-10s %8s %8s %8s %8s\n' commit product tests harness manual
for commit in "${@:-HEAD}"; do
  # Earlier commits have the libraries and the verification tools in workloads/, and the alerts and dashboards in hack/.
  lines=$(git grep -c '' "$commit" -- '*.ts' '*.go' | awk -F: '
    $2 ~ /\.test\.ts$|_test\.go$/ { tests += $3; next }
    $2 ~ /^(operator|libraries|workloads|cli)\// && $2 !~ /\/(testing|order-book-verification)\// { product += $3; next }
    { harness += $3 }
    END { print product, tests, harness }')
  words=$(git grep -h '' "$commit" -- 'docs/*.md' ':!docs/reference' | wc -w)
  # shellcheck disable=SC2086
  printf '%-10s %8d %8d %8d %8d\n' "$(git rev-parse --short "$commit")" $lines "$words"
done
