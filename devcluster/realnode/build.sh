#!/bin/sh
# build.sh DIR builds the real node's binaries into DIR, and installs runc, iptables and the CNI plugins if needed.
set -eu
output=$1
case $output in /*) ;; *) output=$PWD/$output ;; esac
cd "$(dirname "$0")/.."
mkdir -p "$output"

missing=
command -v runc >/dev/null || missing="$missing runc"
command -v iptables >/dev/null || missing="$missing iptables"
command -v ip >/dev/null || missing="$missing iproute2"
[ -x /usr/lib/cni/bridge ] || missing="$missing containernetworking-plugins"
if [ -n "$missing" ]; then
  [ "$(id -u)" = 0 ] || { echo "missing:$missing; install them, or run this as root" >&2; exit 1; }
  # shellcheck disable=SC2086 # a list of package names
  ../tools/install.sh $missing
fi

./build.sh "$output/kubelet" k8s.io/kubernetes/cmd/kubelet
./build.sh "$output/kube-proxy" k8s.io/kubernetes/cmd/kube-proxy
export CGO_ENABLED=0
go build -trimpath -buildvcs=false -ldflags "-s -w" -o "$output/pause" ./realnode/pause
cd ../tools/containerd
echo "building containerd: about a minute the first time"
for program in containerd containerd-shim-runc-v2 ctr; do
  go build -trimpath -buildvcs=false -ldflags "-s -w" -o "$output/$program" "github.com/containerd/containerd/v2/cmd/$program"
done
