#!/usr/bin/env bash
# conda-package.sh DIR PACKAGE VERSION installs a package from conda-forge into DIR, unless it is there. If it cannot, it
# says so and succeeds, because `make test` then reports what it could not test.
set -euo pipefail
dir=$1 package=$2 version=$3

if compgen -G "$dir/conda-meta/$package-$version-*.json" >/dev/null; then
  exit 0
fi
rm -rf "$dir"
if ! command -v micromamba >/dev/null; then
  echo "cannot install $package $version: micromamba is not in PATH" >&2
elif ! micromamba create --quiet --yes --prefix "$dir" --override-channels --channel conda-forge "$package==$version"; then
  rm -rf "$dir"
  echo "cannot install $package $version: micromamba failed" >&2
fi
