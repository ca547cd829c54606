#!/usr/bin/env bash
# Runs all generators and fails if they change a file. It compares checksums instead of using git diff, so that it
# also works with uncommitted changes.
set -euo pipefail

sums() { git ls-files -co --exclude-standard -z | xargs -0 -r sha256sum 2>/dev/null || true; }

packages=$(git ls-files -co --exclude-standard -- '*.go' | xargs -r grep -lE '^//go:generate ' 2>/dev/null |
  xargs -r -n 1 dirname | sort -u || true)
[ -n "$packages" ] || { echo "no generators"; exit 0; }

before=$(sums)
for package in $packages; do
  echo "generate $package"
  (cd "$package" && go generate .)
done
after=$(sums)
changed=$(diff <(echo "$before") <(echo "$after") | awk '/^[<>]/ {print $3}' | sort -u || true)
[ -z "$changed" ] || {
  printf 'these files were out of date and have been regenerated; review and commit them:\n%s\n' "$changed" >&2
  exit 1
}
