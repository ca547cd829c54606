#!/usr/bin/env bash
# build-release.sh COMMIT DIR extracts a released commit into DIR/source and builds its programs into DIR, unless they
# are there. If the history lacks the commit it does nothing, and the tests that need it say that they were skipped.
set -euo pipefail
commit=$1 dir=$2

[ ! -d "$dir/source" ] && git cat-file -e "$commit" 2>/dev/null || exit 0
echo "building the release $commit"
rm -rf "$dir"
mkdir -p "$dir/unfinished"
git archive "$commit" | tar -x -C "$dir/unfinished"
# Radial's own packages are not optimized, which is faster. The dependencies come from the build cache.
for module in . providers/gcp providers/s3; do
  GOWORK=off go build -C "$dir/unfinished/$module" -gcflags='github.com/radial-project/radial/...=-N -l -dwarf=false' \
    -ldflags='-s -w' -o "$dir/" ./cmd/...
done
mv "$dir/unfinished" "$dir/source"
