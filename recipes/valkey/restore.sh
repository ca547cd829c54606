# shellcheck shell=bash
# Replaces all keys. A server in this pod loads the backup, and the primary replicates that server for a moment. The
# primary keeps its own data until it has received the whole copy.
set -euo pipefail
export REDISCLI_AUTH=$PASSWORD
primary() { valkey-cli -e -h "$NAME-0.$DOMAIN" "$@"; }
trial() { valkey-cli -e -h 127.0.0.1 "$@"; }

echo "progress: verifying the keys"
valkey-check-rdb dump.rdb
echo "progress: loading a throwaway server"
options=(--dir "$PWD" --requirepass "$PASSWORD" --save '' --repl-diskless-sync-delay 0)
options+=(--rdb-version-check relaxed) # The backup may be one of Redis 7.4.
valkey-server "${options[@]}" &
server=$!
trap 'kill $server' EXIT
until [[ $(trial ping 2>/dev/null) == PONG ]]; do
  kill -0 $server
  sleep 0.2
done

# The primary would evict what exceeds its maxmemory, which also counts its clients and its backlog for replicas.
field() { "$1" info | sed -n "s/^$2:\(.*\)\r$/\1/p"; }
limit=$(field primary maxmemory)
clients=$(field primary mem_clients_normal)
needed=$(($(field trial used_memory) + $(field primary repl_backlog_size) + clients))
if ((limit > 0 && needed > limit)); then
  shortage="The backup needs $(((needed >> 20) + 1))MB, but the setting maxmemory is $((limit >> 20))MB"
  if [[ $(field primary maxmemory_policy) != noeviction ]]; then
    echo "$shortage, so the server would evict keys: raise it. Nothing was changed." >&2
    exit 1
  fi
  echo "note: $shortage, so the server may refuse writes until you raise it."
fi

echo "progress: sending the keys"
address=$(primary client info | sed -E 's/.* addr=\[?([^] ]*)\]?:[0-9]+ .*/\1/')
sh -c "${BEFORE_OVERWRITE-}" # See job.sh.
trap 'primary replicaof no one; kill $server' EXIT
trap 'exit 1' TERM
primary replicaof "$address" 6379
deadline=$((SECONDS + 60))
until [[ $(primary info replication) =~ master_link_status:up ]]; do
  [[ $(trial info replication) =~ connected_slaves:0 ]] || deadline=$((SECONDS + 60))
  if ((SECONDS > deadline)); then
    echo "The server cannot connect to this pod at $address: allow it in the namespace's network policies." >&2
    exit 1
  fi
  sleep 0.2
done
primary replicaof no one
trap 'kill $server' EXIT

echo "progress: writing the keys to the volume"
# The new data survives a restart only once the primary has rewritten its append-only file.
while [[ $(primary info persistence) =~ aof_rewrite_(in_progress|scheduled):1 ]]; do sleep 0.2; done
[[ $(primary info persistence) =~ aof_last_bgrewrite_status:ok ]] || {
  echo "The server has the restored data, but cannot write it to its volume." >&2
  exit 1
}
