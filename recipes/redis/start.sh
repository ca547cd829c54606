# Starts Redis. The first pod is the primary, and the others replicate it.
set -euo pipefail
export REDISCLI_AUTH=$PASSWORD
primary=$NAME-0.$DOMAIN
options=(--dir "$PWD" --appendonly yes --requirepass "$PASSWORD" --masterauth "$PASSWORD")
for module in /usr/local/lib/redis/modules/*.so; do # The entrypoint of Redis 8 loads these.
  [[ ! -x $module ]] || options+=(--loadmodule "$module")
done
for setting in ${SETTINGS-}; do options+=("--${setting%=*}" "${setting#*=}"); done

# A replica that has restarted has its keys, but has forgotten its offset.
position() {
  local info
  info=$(timeout 5 redis-cli -h "$1" info all) && [[ $info =~ [[:space:]]loading:0 ]] || return 1
  if [[ $info =~ :keys=|number_of_libraries:[1-9] && $info =~ master_repl_offset:([0-9]+) ]]; then
    echo $((BASH_REMATCH[1] + 1))
  else
    echo 0
  fi
}

# length_before_zeros prints the size of a file without the zero bytes at its end.
length_before_zeros() {
  local start end last=0
  end=$(stat -c %s "$1") || return
  while ((end > 0 && last == 0)); do
    start=$((end > 65536 ? end - 65536 : 0))
    last=$(od -An -v -tx1 -w1 -j $start -N $((end - start)) "$1" | awk '$1 != "00" { last = NR } END { print last + 0 }') || return
    end=$((start + last))
  done
  echo "$end"
}

# cut_zeros removes the zeros that a power cut can leave at the end of the log, and with which the server would not start. Every command
# ends with a line break, so they are no part of a complete one. Zeros before later commands are other damage, and remain.
cut_zeros() {
  local logs log length copy
  logs=$(awk '$6 == "i" { newest_first = "appendonlydir/" $2 " " newest_first } END { print newest_first }' "$manifest")
  for log in $logs; do
    length=$(length_before_zeros "$log")
    if ((length < $(stat -c %s "$log"))); then
      copy=$PWD/${log##*/}.damaged-$(date -u +%Y-%m-%dT%H-%M-%SZ)
      if ! { cp "$log" "$copy" && sync "$copy"; }; then
        rm -f "$copy"
        echo "The file $log ends in zeros, and cannot be copied before its repair: grow the volume." | tee /dev/termination-log
        return 1
      fi
      truncate -s "$length" "$log"
      echo "Warning: $log ended in zeros, as after a power cut. They were cut off. The original is $copy: delete it when you like."
    fi
    ((length == 0)) || break
  done
}

manifest=appendonlydir/appendonly.aof.manifest
[[ ! -e $manifest ]] || cut_zeros

if [[ $HOSTNAME != "$NAME-0" ]]; then
  options+=(--replicaof "$primary" 6379)
elif [[ -e restore.rdb ]] && redis-check-rdb restore.rdb; then
  rm -rf appendonlydir
  mv restore.rdb appendonly.aof
elif [[ ! -e appendonlydir && ! -e appendonly.aof ]]; then
  find_source # An empty primary would erase its replicas.
  if [[ $source ]]; then
    echo "The volume is empty: copying the data from $source."
    redis-cli -e -h "$source" replicaof no one # A disconnected replica sends its data only while it is promoted.
    redis-cli -h "$source" --rdb copy.rdb
    redis-cli -e -h "$source" replicaof "$primary" 6379
    mv copy.rdb appendonly.aof
  fi
fi

{
  until [[ $(redis-cli ping 2>/dev/null) == PONG ]]; do sleep 0.2; done
  touch /tmp/started
} &
exec redis-server "${options[@]}"
