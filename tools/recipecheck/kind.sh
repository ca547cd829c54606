#!/usr/bin/env bash
# Creates the kind cluster "recipes" with three nodes, installs Radial from this clone, and runs make test-recipes with the arguments.
# It is meant for a disposable machine with Docker, kind, kubectl and Helm, and leaves the cluster and its registry running.
set -euo pipefail
cd "$(dirname "$0")/../.."

registry=localhost:5001
work=$(mktemp -d)
export KUBECONFIG=$work/kubeconfig RADIAL_CONTEXTS=$work/contexts.yaml
unset RADIAL_DIR RADIAL_SERVER RADIAL_CONTEXT

kind create cluster --name recipes --wait 5m --config - <<'YAML'
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
nodes: [{role: control-plane}, {role: worker}, {role: worker}]
# Not every version of containerd reads this folder by default.
containerdConfigPatches:
  - |
    [plugins."io.containerd.grpc.v1.cri".registry]
    config_path = "/etc/containerd/certs.d"
YAML
kubectl taint node recipes-control-plane node-role.kubernetes.io/control-plane-
docker run --detach --name recipes-registry --network kind --publish 127.0.0.1:5001:5000 registry:3

# containerd 2 leaves systemd's default limit of open files, which kind raises.
for node in $(kind get nodes --name recipes); do
  docker exec --interactive "$node" bash -e <<SCRIPT
mkdir -p /etc/containerd/certs.d/$registry /etc/systemd/system/containerd.service.d
echo '[host."http://recipes-registry:5000"]' >/etc/containerd/certs.d/$registry/hosts.toml
printf '[Service]\nLimitNOFILE=1024:524288\n' >/etc/systemd/system/containerd.service.d/open-files.conf
systemctl daemon-reload
systemctl restart containerd
SCRIPT
done

make push REGISTRY=$registry VERSION=dev WORKER=0
make core-programs VERSION=dev

for node in $(kind get nodes --name recipes); do
  kubectl run "limit-$node" --image=docker.io/library/busybox:1.37 --restart=Never --overrides="{\"spec\": {\"nodeName\": \"$node\"}}" \
    -- sh -c 'ulimit -Sn'
  kubectl wait "pod/limit-$node" --for=jsonpath='{.status.phase}'=Succeeded --timeout=5m
  limit=$(kubectl logs "limit-$node")
  if [[ $limit != 1024 ]]; then
    echo "The pods of $node may open $limit files instead of 1024." >&2
    exit 1
  fi
done

helm install radial charts/radial --namespace radial-system --create-namespace --wait \
  --set-string image.registry=$registry,image.tag=dev

# A forwarded port ends with any broken connection.
while :; do kubectl -n radial-system port-forward service/radial-server 8443:443 >/dev/null || sleep 1; done &
forwarder=$!
trap 'kill $forwarder' EXIT

kubectl -n radial-system get configmap radial-server-tls-ca -o 'jsonpath={.data.ca\.crt}' >"$work/ca.crt"
curl --silent --show-error --output /dev/null --retry 30 --retry-delay 1 --retry-all-errors --cacert "$work/ca.crt" https://localhost:8443/
bin/radial login https://localhost:8443 --ca-file "$work/ca.crt" --kubeconfig-user

make test-recipes CONTEXT=kind-recipes VERSION=dev "$@"
