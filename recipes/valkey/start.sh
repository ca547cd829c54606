# shellcheck shell=bash
# Starts Valkey. The first pod is the primary, and the others replicate it.
set -euo pipefail
export REDISCLI_AUTH=$PASSWORD
primary=$NAME-0.$DOMAIN
options=(--dir "$PWD" --appendonly yes --requirepass "$PASSWORD" --masterauth "$PASSWORD")
options+=(--rdb-version-check relaxed) # It accepts the values that radial resource copy brings from Redis 7.4, if it knows their types.
for setting in ${SETTINGS-}; do options+=("--${setting%=*}" "${setting#*=}"); done

# A replica that has restarted has its keys, but has forgotten its offset.
position() {
  local info
  info=$(timeout 5 valkey-cli -h "$1" info all) && [[ $info =~ [[:space:]]loading:0 ]] || return 1
  if [[ $info =~ :keys=|number_of_libraries:[1-9] && $info =~ master_repl_offset:([0-9]+) ]]; then
    echo $((BASH_REMATCH[1] + 1))
  else
    echo 0
  fi
}

if [[ $HOSTNAME != "$NAME-0" ]]; then
  options+=(--replicaof "$primary" 6379)
elif [[ -e restore.rdb ]] && valkey-check-rdb restore.rdb; then
  rm -rf appendonlydir
  mv restore.rdb appendonly.aof
elif [[ ! -e appendonlydir && ! -e appendonly.aof ]]; then
  find_source # An empty primary would erase its replicas.
  if [[ $source ]]; then
    echo "The volume is empty: copying the data from $source."
    valkey-cli -e -h "$source" replicaof no one # A disconnected replica sends its data only while it is promoted.
    valkey-cli -h "$source" --rdb copy.rdb
    valkey-cli -e -h "$source" replicaof "$primary" 6379
    mv copy.rdb appendonly.aof
  fi
fi

{
  until [[ $(valkey-cli ping 2>/dev/null) == PONG ]]; do sleep 0.2; done
  touch /tmp/started
} &
exec valkey-server "${options[@]}"
