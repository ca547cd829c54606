# shellcheck shell=bash disable=SC2153,SC2154 # The pod sets PASSWORD, and throwaway.sh sets mib.
# A restore requires a second database and its WAL. The source may have been bloated, so its size only decides whether to measure those.
ask_as() {
  PGUSER=$1 PGPASSWORD=$2 PGCONNECT_TIMEOUT=20 PGOPTIONS='-c search_path=pg_catalog -c role=none' \
    psql -X -q -A -t -F ' ' -h "$HOST" -d template1 -c "$3"
}
stop_throwaway() { pg_ctl stop -D ../server -m immediate; }

# read_server sets the sizes of all WAL files and of the filled ones, the limits of the WAL, and what an interrupted restore has left.
read_server() {
  local facts login=("$USERNAME" "$PASSWORD")
  [[ $(ask_as "${login[@]}" 'SHOW is_superuser') != off ]] || login=(radial_admin "$INTERNAL_KEY")
  facts=$(ask_as "${login[@]}" "SELECT sum(size), coalesce(sum(size) FILTER (WHERE name < pg_walfile_name(pg_current_wal_lsn())), 0),
      pg_size_bytes(current_setting('wal_keep_size')), pg_size_bytes(current_setting('max_wal_size')),
      (SELECT coalesce(sum(pg_database_size(oid)), 0) FROM pg_database WHERE datname IN ('radial_restore_new', 'radial_restore_old')),
      current_setting('wal_level'), current_setting('wal_compression')
    FROM pg_ls_waldir()")
  read -r wal_files wal_filled wal_keep wal_max leftover wal_level wal_compression <<<"$facts"
}

# growth prints by how much the volume's use grows with the data $1 and the WAL $2, if the server keeps at most $3 of WAL.
growth() { echo $(($1 - leftover + $(max 0 $(($(min $((wal_filled + $2)) "$3") - wal_files))))); }

# estimate prints a generous size of the data. The backups up to 0.5.0 do not have the size of their source.
estimate() {
  if [[ -e SIZE && $(<SIZE) =~ ^[1-9][0-9]{0,15}$ ]]; then
    echo $(($(<SIZE) * 3 / 2))
  else
    pg_restore --file=- database.dump | wc -lc | awk '{ printf "%.0f\n", 200 * $1 + 3 * $2 + 2 ^ 24 }'
  fi
}

# logged prints how much WAL the throwaway server has written until its last checkpoint. The load begins below 32 MiB.
logged() {
  local pattern='Latest checkpoint location: +([0-9A-F]+)/([0-9A-F]+)'
  [[ $(LC_ALL=C pg_controldata ../server 2>/dev/null) =~ $pattern ]] || { echo 0 && return; }
  max 0 $(((16#${BASH_REMATCH[1]} << 32) + 16#${BASH_REMATCH[2]} - 32 * mib))
}

check() {
  local data log most complete=''
  read_server
  data=$(estimate)
  most=$(growth "$data" $((data + 32 * mib)) $((wal_keep + wal_max)))
  ((most > VOLUME_FREE)) || return 0

  # shellcheck disable=SC2016 # The throwaway server's shell expands the variables.
  load_throwaway $((256 * mib)) 'bash -c "$RESTORE_SCRIPT" && psql -X -h "$HOST" -U radial_admin -d postgres -c CHECKPOINT' \
    "wal_level = $wal_level" "wal_compression = $wal_compression" 'shared_buffers = 32MB' && complete=true
  data=$(max "$(largest ../server/base/[0-9]*)" $(($(wc -c <database.dump) / 2)))
  log=$(logged)
  [[ ! $complete ]] || most=$(growth $((data + data / 10)) $((log + 32 * mib)) $((wal_keep + wal_max)))
  require_space "$(growth "$data" "$log" "$wal_keep")" "$most"
}
