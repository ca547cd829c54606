#!/bin/sh
# build.sh [OUTPUT [PACKAGE]] builds the development cluster or another program from k8s.io/kubernetes. Without the
# version stamp the API server would report v0.0.0-master, which some clients reject.
set -eu
output=${1:-bin/devcluster}
package=${2:-.}
case $output in /*) ;; *) output=$PWD/$output ;; esac
cd "$(dirname "$0")"
export CGO_ENABLED=0

version=$(go list -m -f '{{.Version}}' k8s.io/kubernetes)
minor=${version#v1.}
minor=${minor%%.*}
stamp=k8s.io/component-base/version

echo "building $(basename "$output") with Kubernetes $version (the first build takes minutes, later ones seconds)"
go build -trimpath -buildvcs=false -ldflags "-s -w \
  -X $stamp.gitVersion=$version -X $stamp.gitMajor=1 -X $stamp.gitMinor=$minor \
  -X $stamp.gitTreeState=clean -X $stamp.buildDate=2026-01-01T00:00:00Z" -o "$output" "$package"
touch "$output" # A cached build keeps the old timestamp, so make would rebuild every time.
