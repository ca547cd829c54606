# Starts Redis. The first pod is the primary, and the others replicate it.
set -euo pipefail
export REDISCLI_AUTH=$PASSWORD
primary=$NAME-0.$DOMAIN replica=$NAME-1.$DOMAIN
options=(--dir "$PWD" --appendonly yes --requirepass "$PASSWORD" --masterauth "$PASSWORD")
answers() { [[ $(timeout 5 redis-cli -h "$1" ping 2>/dev/null) == PONG ]]; }
has_data() { [[ -e appendonlydir || -e appendonly.aof ]]; }

if [[ $HOSTNAME != "$NAME-0" ]]; then
  options+=(--replicaof "$primary" 6379)
  until has_data || answers "$primary"; do sleep 1; done
elif [[ -e restore.rdb ]] && redis-check-rdb restore.rdb; then
  rm -rf appendonlydir
  mv restore.rdb appendonly.aof
elif ! has_data && answers "$replica"; then
  # An empty primary would erase its replicas. A disconnected replica sends its data only while it is promoted.
  echo "The volume is empty: copying the data from $replica."
  redis-cli -e -h "$replica" replicaof no one
  redis-cli -h "$replica" --rdb copy.rdb
  redis-cli -e -h "$replica" replicaof "$primary" 6379
  mv copy.rdb appendonly.aof
fi

{
  until answers 127.0.0.1 && [[ $(redis-cli info replication) =~ role:master|master_link_status:up ]]; do sleep 0.2; done
  touch /tmp/started
} &
exec redis-server "${options[@]}"
