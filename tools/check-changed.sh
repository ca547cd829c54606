#!/usr/bin/env bash
# check-changed.sh BASE TAGS STATICCHECK checks the files that have changed since this branch left BASE, committed or not, and runs
# the quick tests of their packages. TAGS are the build tags of vet and lint. The packages that import those are left to make test.
set -euo pipefail
base=$1 tags=$2 staticcheck=$3

# nearest PATTERN FILE prints the closest directory above a file that has a match, or else the root. Test data counts as its package's.
nearest() {
  local dir
  dir=$(dirname "${2%%testdata/*}file")
  until [ "$dir" = . ] || compgen -G "$dir/$1" >/dev/null; do
    dir=$(dirname "$dir")
  done
  echo "$dir"
}

fork=$(git merge-base "$base" HEAD) || { echo "cannot compare with $base: set BASE to a branch or a commit" >&2; exit 1; }
files=$(git diff --name-only --no-renames "$fork" && git ls-files --others --exclude-standard)
[ -n "$files" ] || { echo "Nothing has changed since $base."; exit 0; }

targets=(check-architecture)
changed= # Each line is a module and one of its packages.
while read -r file; do
  case $file in
    *.go) targets+=(check-format check-size) ;;
    *.sh | *.mk | Makefile | .ci/*) targets+=(check-scripts) ;;
    *go.mod | *go.sum) targets+=(check-modules) ;;
    .github/*) targets+=(check-workflows) ;;
    web/*) targets+=(check-dashboard gate-dashboard) ;;
  esac
  case $file in
    api/* | recipes/* | tools/*gen/* | *.proto) targets+=(check-generated) ;;
  esac

  package=$(nearest '*.go' "$file")
  module=$(nearest go.mod "$file")
  if [ "$package" != . ]; then
    relative=$package/
    changed+="$module ./${relative#"$module/"}"$'\n'
  fi
done <<<"$files"

printf '%s\n' "${targets[@]}" | sort -u | xargs make --no-print-directory

for module in $(cut -d ' ' -f 1 <<<"$changed" | sort -u); do
  packages=$(awk -v module="$module" '$1 == module {print $2}' <<<"$changed" | sort -u)
  # A package of slow tests has no files without its tags, which go test takes for an error.
  quick=$(go -C "$module" list -e -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' $packages)
  (
    cd "$module"
    set -x
    go vet -tags="$tags" $packages
    # As in make check-lint, the tag prebuilt spares the analysis of Kubernetes.
    "$staticcheck" -tags="$tags,prebuilt" $packages
    [ -z "$quick" ] || go test -vet=off -count=1 $quick
  )
done
