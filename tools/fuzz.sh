#!/usr/bin/env bash
# fuzz.sh TIME TAGS runs each fuzz target for TIME. It loops over the targets because go test can fuzz only one at a
# time.
set -euo pipefail
time=$1 tags=$2
failed=0

# fuzz TARGET TIME PACKAGE runs one target. Minimization is limited because it would otherwise use most of the time.
# go test can fail without a finding if a worker is busy at the deadline (golang/go issue 75804), which counts as a
# pass here.
fuzz() {
  local log
  log=$(mktemp)
  if go test -vet=off -tags="$tags" -run '^$' -fuzz "^$1\$" -fuzztime "$2" -fuzzminimizetime 1s "$3" 2>&1 | tee "$log"; then
    rm -f "$log"
    return 0
  fi
  if grep -q 'context deadline exceeded' "$log" && ! grep -qE 'Failing input written|panic:|seed corpus' "$log"; then
    echo "no finding in $1: time limit reached"
    rm -f "$log"
    return 0
  fi
  rm -f "$log"
  return 1
}

for dir in $(go list -f '{{.Dir}}' ./...); do
  for target in $(cat "$dir"/*_test.go 2>/dev/null | grep -oE '^func Fuzz[A-Za-z0-9_]+' | cut -d' ' -f2); do
    echo "fuzz $target in $dir for $time"
    fuzz "$target" "$time" "$dir" || failed=1
  done
done
exit "$failed"
