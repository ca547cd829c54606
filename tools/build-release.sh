#!/usr/bin/env bash
# build-release.sh COMMIT DIR [GCFLAGS] builds the programs of a released commit's developer mode into DIR, unless they are there.
# If the history lacks the commit it does nothing, and the tests that need it say that they were skipped.
set -euo pipefail
commit=$1 dir=$2
# By default, Radial's own packages are not optimized, which builds faster. A benchmark passes empty flags.
gcflags=${3--N -l}

[ ! -x "$dir/radial" ] && git cat-file -e "$commit" 2>/dev/null || exit 0
echo "building the release $commit"
rm -rf "$dir"
mkdir -p "$dir/source"
git archive "$commit" | tar -x -C "$dir/source"
programs=()
for name in radial radial-server radial-controller radial-helm; do
  [ ! -d "$dir/source/cmd/$name" ] || programs+=("./cmd/$name")
done
# The dependencies come from the build cache.
GOWORK=off go build -C "$dir/source" -gcflags="github.com/radial-project/radial/...=$gcflags -dwarf=false" -ldflags='-s -w' \
  -o "$dir/source/built/" "${programs[@]}"
# The program radial marks a finished build, so it comes last.
mv "$dir"/source/built/radial-* "$dir"
mv "$dir/source/built/radial" "$dir"
rm -rf "$dir/source"
