#!/usr/bin/env bash
# conda-package.sh DIR PACKAGE VERSION [PACKAGE VERSION]... installs packages from conda-forge into DIR, unless they are
# there. If it cannot, it says so and succeeds, because the tests then report what they could not test.
set -euo pipefail
dir=$1 packages=() missing=
shift

while (($#)); do
  packages+=("$1==$2")
  compgen -G "$dir/conda-meta/$1-$2-*.json" >/dev/null || missing=1
  shift 2
done
[ -n "$missing" ] || exit 0
rm -rf "$dir"
if ! command -v micromamba >/dev/null; then
  echo "cannot install ${packages[*]}: micromamba is not in PATH" >&2
elif ! micromamba create --quiet --yes --prefix "$dir" --override-channels --channel conda-forge "${packages[@]}"; then
  rm -rf "$dir"
  echo "cannot install ${packages[*]}: micromamba failed" >&2
fi
