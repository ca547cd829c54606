#!/usr/bin/env bash
# older-kubernetes.sh DIR VERSION installs that Kubernetes release from conda-forge into DIR, unless it is there. If it
# cannot, it says so and succeeds, because the tests then use the development cluster.
set -euo pipefail
dir=$1 version=$2

if compgen -G "$dir/conda-meta/kubernetes-server-$version-*.json" >/dev/null; then
  exit 0
fi
rm -rf "$dir"
if ! command -v micromamba >/dev/null; then
  echo "cannot install Kubernetes $version: micromamba is not in PATH" >&2
elif ! micromamba create --quiet --yes --prefix "$dir" --override-channels --channel conda-forge "kubernetes-server==$version"; then
  rm -rf "$dir"
  echo "cannot install Kubernetes $version: micromamba failed" >&2
fi
