# Keys are copied one by one, because hosted servers refuse to send a snapshot. Without DATABASE, the steps cover all databases.
export LC_ALL=C
options=(-h "$HOST" -p "$PORT")
[[ -z $PASSWORD ]] || export REDISCLI_AUTH=$PASSWORD
[[ ${USERNAME:-default} == default ]] || options+=(--user "$USERNAME")
[[ $TLS == disable || $TLS == prefer ]] || options+=(--tls --sni "$HOST")
[[ $TLS != require ]] || options+=(--insecure)
[[ -z $ca ]] || options+=(--cacert "$ca")

cli() { redis-cli "${options[@]}" "$@"; }

info() {
  local text
  text=$(cli -e info "$1" </dev/null)
  [[ $text == '#'* ]] || fail "$text"
  printf '%s\n' "${text//$'\r'/}"
}

# databases prints the number of each database that has keys, with the numbers of all keys and of those that expire.
databases() { info keyspace | sed -nE "s/^db(${DATABASE:-[0-9]+}):keys=([0-9]+),expires=([0-9]+).*/\1 \2 \3/p"; }

# The connection's database becomes the one that the URL of the bundled server names.
renumbered() { if [[ $DATABASE ]]; then echo 0; else echo "$1"; fi; }

identify() {
  info default >"$HOME/info"
  ! grep -qE '^(redis|server)_mode:(cluster|sentinel)' "$HOME/info" || fail "A Redis Cluster or a Sentinel cannot be copied."
  sed -nE 's/^(run_id|master_replid):(.*)/is \2\nreads \2/p' "$HOME/info"
  sed -nE "/^db${DATABASE:-[0-9]+}:/! s/^db([0-9]+):.*/note The keys in database \1 of the server are not copied./p" "$HOME/info"
  awk -F : '{ v[$1] = $2 } END { if (v["maxmemory"] > 0)
    printf "capacity %.0f\n", v["maxmemory"] - v["used_memory_startup"] - v["mem_clients_normal"] - v["mem_replication_backlog"] }' \
    "$HOME/info"
  ! grep -q '^number_of_libraries:[1-9]' "$HOME/info" || echo "note The libraries of functions are not copied."
  [[ $TLS != verify-* || $ca ]] ||
    echo "note redis-cli accepts a publicly trusted certificate for any name. Set caCertificate to trust only the server's issuer."
}

objects() { databases | sed -E 's/^([0-9]+) .*/object keys in database \1/'; }

sessions() {
  cli client list | sed -nE "/ flags=[A-Za-z]*[SM]| cmd=client\|list| name=(sentinel-|redis_exporter)/ d
    s/^id=([0-9]+) addr=([^ ]+) .* db=${DATABASE:-[0-9]+} .*/session \1 from \2/p
    s/^(ERR|NOPERM) .*/note The server does not show its sessions, so make sure that nothing writes to it./p"
}

# Keys that expire cannot be compared.
count() {
  databases | while read -r number keys expiring; do
    ((keys == expiring)) || echo "table $((keys - expiring)) database $(renumbered "$number")"
  done
}

# A dump consists of commands, in the quoting that redis-cli both prints and reads. It leaves out a key that has gone meanwhile.
dump() {
  databases | while read -r number _; do
    echo "SELECT $(renumbered "$number")"
    { cli -n "$number" --no-raw --scan </dev/null | sed 's/.*/ECHO &\nPTTL &\nDUMP &/' && echo PING; } |
      cli -n "$number" --csv 2>&1 | sed -E '$ { /^"PONG"$/ d; Q1 }; N; N; $ Q1; /\n(-2|0)\n|\nNULL$/ d; s/\n-1\n/\n0\n/
        /^"[^\n]*\n[0-9]+\n"/! Q1; y/\n/ /; s/^/RESTORE /; s/$/ REPLACE/' ||
      fail "Cannot read the keys of database $number: the user needs the commands SCAN, ECHO, PTTL, DUMP and PING."
  done
  echo PING
}

# measure prints the memory that the keys need. MEMORY USAGE leaves out a key's place in the hash table, and its expiry. If the server
# refuses that command, its total counts, unless that includes other databases.
measure() {
  local total=
  [[ $(databases | wc -l) != "$(DATABASE='' databases | wc -l)" ]] || total=$(info memory | sed -n 's/^used_memory_dataset://p')
  databases | while read -r number keys expiring; do
    echo $((keys * 8 + expiring * 32))
    cli -n "$number" --no-raw --scan </dev/null | sed 's/.*/MEMORY USAGE & SAMPLES 0/' | cli -n "$number" --csv 2>&1
  done | awk -v total="$total" '{ sum += $1 } !/^([0-9]+|NULL)$/ { refused = 1 }
    END { if (!refused || total != "") printf "size %.0f\n", refused ? total : sum }'
}

evictions() { info stats | sed -n 's/^evicted_keys://p'; }

# redis-cli goes on after an error, so its answers decide.
load() {
  local answer before
  before=$(evictions)
  answer=$(cli --csv 2>&1 | sed '/^"OK"$/ d; q') || true
  [[ $answer == '"PONG"' ]] || fail "${answer:-The dump is incomplete.}"
  [[ $(evictions) == "$before" ]] || fail "The target has evicted keys: raise its maxmemory."
}

# A server refuses all values of a newer format. It checks a value that has expired long ago, but does not store it.
check() {
  sed -nE "2 s/^RESTORE \"([^\"\\\\]|\\\\.)*\" [0-9]+ (.*) REPLACE$/RESTORE radial-probe-$RANDOM 1 \2 ABSTTL/p; \$ p" | load
}

wipe() { cli -e flushall >/dev/null; }

# Redis has no schema.
schema() { :; }
differences() { :; }
try_schema() { :; }
