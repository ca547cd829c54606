# Holds the steps that all products share. The variables of a login precede it, and the script of a product follows it. That defines:
#
#   identify     prints "is ID" for each identity of the database, "reads ID" for each database whose data it serves, and notes
#   objects      prints "object NAME" for everything that a load would replace
#   sessions     prints "session DESCRIPTION" for each other session that could write
#   count        prints "table ROWS NAME" for each table, and "object NAME" for what must only exist in a copy
#   dump, load   write the database to the standard output, and read that into an empty database
#   check, wipe  fail if a dump on the standard input is known not to load, and empty the database
#   backup, restore  write and read the files of a backup in the working directory
set -euo pipefail
shopt -s inherit_errexit
HOME=$(mktemp -d)
export HOME
trap 'rm -rf "$HOME"' EXIT
ca=${CA:+$HOME/ca.pem}
[[ -z $ca ]] || printf '%s\n' "$CA" >"$ca"

fail() { echo "$*" >&2 && exit 1; }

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

# replace_with replaces the database with the dump that a command prints.
replace_with() {
  "$@" | check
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

# restore_new protects the data of a resource that was expected to have none.
restore_new() {
  is_empty || fail "The database is not empty. Nothing was changed."
  restore
}

# save writes a backup. MongoDB would dump a database with a mistaken name without a word.
save() {
  is_empty && echo "note: The database is empty. Check which database the resource's connection data names."
  backup
}
