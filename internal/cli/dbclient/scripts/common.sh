# Holds the steps that all products share. The variables of a login precede it, and the script of a product follows it. That defines:
#
#   identify     prints "is ID" for each identity of the database, "reads ID" for each database whose data it serves, and notes
#   measure      prints "size BYTES" if that is known; only a product whose identify prints "capacity BYTES" needs it
#   objects      prints "object NAME" for everything that a load would replace
#   sessions     prints "session DESCRIPTION" for each other session that could write
#   count        prints "table ROWS NAME" for each table, and "object NAME" for what must only exist in a copy
#   dump, load   write the database to the standard output, and read that into an empty database
#   check, wipe  fail if a dump on the standard input is known not to load, and empty the database
#   schema       writes the schema to the standard output, and fails if a dump is known to fail
#   differences  prints a note for each part of the file $schema that would not arrive, and changes nothing
#   start_trial, load_trial  start a server like the login's in the folder $trial, and load the file $schema into it
#   doubt        prints why the failure in $trial/log may not occur in the login's server, if there is a reason
#   backup, restore  write and read the files of a backup in the working directory
set -euo pipefail
shopt -s inherit_errexit
HOME=$(mktemp -d)
export HOME
trap 'rm -rf "$HOME"' EXIT
ca=${CA:+$HOME/ca.pem}
[[ -z $ca ]] || printf '%s\n' "$CA" >"$ca"
schema=$HOME/schema

fail() { echo "$*" >&2 && exit 1; }
note() { echo "note: $*" >&2; }

# Some images have no root certificates. Anyone can get a certificate from a public root, so only its name identifies a server.
for roots in "$ca" "${SSL_CERT_FILE-}" /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/certs/ca-certificates.crt; do
  [[ ! -s $roots ]] || break
done
if [[ ! -s $roots && ${ROOTS-} ]]; then
  roots=$HOME/roots.pem TLS=verify-full
  printf %s "$ROOTS" >"$roots"
  export SSL_CERT_FILE=$roots
fi

inspect() {
  identify
  objects
  writers
}

# writers leaves out the short sessions of probes.
writers() {
  sessions >"$HOME/sessions"
  [[ -s $HOME/sessions ]] || return 0
  sleep 1
  sessions | { grep -Fxf "$HOME/sessions" || true; }
}

# meter passes its input on, and reports the number of bytes to the descriptor 3. BusyBox cannot do that.
meter() {
  if dd status=progress </dev/null &>/dev/null; then LC_ALL=C dd bs=64K iflag=fullblock status=progress 2>&3; else cat; fi
}

# receive passes the standard input to a step, and reports the progress on the standard output.
receive() { meter | "$@" >&2; } 3>&1

# preview names what would not arrive of the schema on the standard input.
preview() {
  cat >"$schema"
  differences
}

refused="The schema does not load into a throwaway server that is set up like the target. Nothing was changed."

# rehearse also tries that schema, and prints "tried" if it has loaded. It only reads the login's database.
rehearse() {
  preview
  try_schema || fail "$refused"
}

# try_schema fails if a throwaway server refuses the file $schema as the login's server would. The functions that it calls must check
# their own commands, because errexit is off in a condition.
try_schema() (
  trial=$(mktemp -d) || exit
  server=
  trap 'stop_trial &>/dev/null' EXIT

  if ! has_room; then
    reason="the client's pod has less than 512 MiB of memory or free disk"
  elif ! start_trial &>"$trial/log"; then
    reason="no server like the target could start in the client's pod ($(tail -n 1 "$trial/log"))"
  elif load_trial &>"$trial/log"; then
    echo tried && exit
  elif ! kill -0 "$server" 2>/dev/null || ! has_room; then
    reason="the throwaway server has run out of time, memory or disk"
  else
    reason=$(doubt)
  fi
  [[ $reason ]] || fail "$(grep -av '^note: ' "$trial/log" | tail -n 5)"
  note "The schema was not tried, because $reason."
) </dev/null

# has_room keeps a throwaway server from getting the whole pod killed.
has_room() {
  {
    cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null || true
    df -Pk "$trial" | awk 'NR == 2 { printf "%.0f\n", $4 * 1024 }'
  } | awk '/^[0-9]+$/ && $1 < 512 * 1024 * 1024 { small = 1 } END { exit small }'
}

# limited precedes the programs of a throwaway server, and ends them after ten minutes.
limited=(timeout -k 5 600)

# serve starts a throwaway server with a command, and waits until the function trial_answers succeeds.
serve() {
  (($(ulimit -Sn) >= 65536)) || ulimit -Sn 65536 2>/dev/null || ulimit -Sn hard # A container may start with 1,024 open files.
  "${limited[@]}" "$@" &>"$trial/server.log" 3>&- &
  server=$!
  until trial_answers &>/dev/null; do
    kill -0 "$server" 2>/dev/null || { cat "$trial/server.log" && return 1; }
    sleep 0.1
  done
}

stop_trial() {
  [[ -z $server ]] || { kill "$server" && wait "$server"; } || true
  rm -rf "$trial"
}

# replace_with replaces the database with the dump that a command prints. The step check leaves its schema in the file $schema.
replace_with() {
  "$@" | check
  differences
  is_empty || try_schema >/dev/null || fail "$refused"

  sh -c "${BEFORE_OVERWRITE-}" # See recipes/job.sh.
  trap '(($? == 0)) || echo "The database may now have only a part of its data." >&2; rm -rf "$HOME"' EXIT
  wipe
  "$@" | load
}

# overwrite replaces the database with what export_whole has printed. It changes nothing until all of that has arrived.
overwrite() {
  cat >"$HOME/dump.gz"
  gzip -t "$HOME/dump.gz"
  replace_with gzip -dc "$HOME/dump.gz"
}

# export_whole prints a dump that cannot be unpacked unless it is complete.
export_whole() {
  dump | gzip -1 >"$HOME/dump.gz"
  cat "$HOME/dump.gz"
}

is_empty() {
  objects >"$HOME/objects" || exit
  ! grep -q '^object ' "$HOME/objects"
}

# server_id prints what tells a server's data from that of others, and outlasts restarts and failovers. Not every product has that.
server_id() { :; }

# lineage prints "data ID", and then "empty" if the database is.
lineage() {
  local id
  id=$(server_id)
  printf '%s\n' "data $id/$DATABASE"
  ! is_empty || echo empty
}

# save writes a backup. MongoDB would dump a database with a mistaken name without a word.
save() {
  is_empty && echo "note: The database is empty. Check which database the resource's connection data names."
  backup
}
