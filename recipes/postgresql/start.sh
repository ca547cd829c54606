# Starts PostgreSQL. The first pod is the primary, and the others are streaming replicas.
set -euo pipefail
export PGPASSWORD=$INTERNAL_KEY
primary=$NAME-0.$DOMAIN
new=$PGDATA.new # It becomes PGDATA only when it is complete.
sql() { psql -X -q -v ON_ERROR_STOP=1 "$@"; }
copy_from() { pg_basebackup -h "$1" -U radial_replication -D "$new" --checkpoint=fast && touch "$new/standby.signal"; }

settings=()
for setting in ${SETTINGS-}; do settings+=("--$setting"); done

# options_for prints the settings for the data in $1. A standby stops with fewer connections than the primary had when it wrote the log,
# so it gets at least as many as its control file names, and as $2.
options_for() {
  local connections=()
  if [[ -e $1/standby.signal ]]; then
    connections=("--max_connections=$({
      postgres -C max_connections -D "$1" "${settings[@]}"
      LC_ALL=C pg_controldata "$1" | sed -n 's/^max_connections setting: *//p'
      echo "${2-0}"
    } | sort -n | tail -n 1)")
  fi
  echo "${settings[@]}" "${connections[@]}"
}

# A replica has no received location until it has replayed its own log.
position() {
  PGCONNECT_TIMEOUT=5 sql -A -t -h "$1" -U radial_replication -d postgres -c "SELECT CASE
    WHEN current_setting('cluster_name') = 'radial-empty' THEN 0
    WHEN NOT pg_is_in_recovery() THEN pg_current_wal_flush_lsn() - '0/0'
    WHEN pg_last_wal_receive_lsn() IS NOT NULL THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0' END"
}

# wait_for_primary runs a temporary server in the meantime, from which an empty primary learns that this pod is empty.
wait_for_primary() {
  initdb -D "$new" -U radial_replication --auth=scram-sha-256 --pwfile=<(echo "$INTERNAL_KEY") --no-sync >/dev/null
  echo "host all all all scram-sha-256" >>"$new/pg_hba.conf"
  pg_ctl start -D "$new" -t 86400 -o "-c listen_addresses='*' -c unix_socket_directories= -c cluster_name=radial-empty"
  until pg_isready -q -h "$primary"; do sleep 1; done
  pg_ctl stop -D "$new" -m immediate -t 86400
  rm -rf "$new"
}

# catch_up replicates the server $1 to the copy of it, because a copy of a replica may lack its last transactions.
catch_up() {
  local end at connections
  connections=$(sql -A -t -h "$1" -U radial_replication -d postgres -c 'SHOW max_connections')
  pg_ctl start -D "$new" -t 86400 -o "$(options_for "$new" "$connections")" \
    -o "-c listen_addresses= -c primary_conninfo='host=$1 user=radial_replication'"
  until end=$(position "$1") && at=$(position "$PGHOST") && [[ $end && $at ]] && ((at >= end)); do
    pg_isready -q -h "$1" # Without that server, the next start begins again.
    sleep 0.2
  done
  pg_ctl promote -D "$new" -t 86400
  pg_ctl stop -D "$new" -t 86400
}

# The file unprivileged marks data whose only superuser is radial_admin. Replicas copy it with the data.
initialize() {
  local admin=postgres
  [[ ${UNPRIVILEGED-} != true ]] || admin=radial_admin
  initdb -D "$new" -U $admin -E UTF8 --data-checksums --auth-local=trust --auth-host=scram-sha-256
  [[ $admin == postgres ]] || touch "$new/unprivileged"
  printf 'host %s all scram-sha-256\n' 'all all' 'replication radial_replication' >>"$new/pg_hba.conf"
  printf '%s\n' "unix_socket_directories = '$PGHOST'" "wal_keep_size = 512MB" >>"$new/postgresql.conf"
}

# populate runs the image's scripts, with what its entrypoint would give them, and then initSql.
populate() (
  export PGDATA=$new PGUSER=$USERNAME PGDATABASE=$DATABASE POSTGRES_USER=$USERNAME POSTGRES_DB=$DATABASE POSTGRES_PASSWORD=$PASSWORD
  psql=(sql)
  docker_process_sql() { sql "$@"; }
  set +u
  for file in /docker-entrypoint-initdb.d/*; do
    case $file in
      *.sh) if [[ -x $file ]]; then "$file"; else (. "$file"); fi ;;
      *.sql) sql -f "$file" ;;
      *.sql.gz) gzip -dc "$file" | sql ;;
      *.sql.xz) xz -dc "$file" | sql ;;
      *.sql.zst) zstd -dc "$file" | sql ;;
    esac
  done
  sql <<<"$INIT_SQL"
)

# hand_over gives the user the database, with the objects of an earlier user. Only a superuser can be given an event trigger.
hand_over() {
  PGDATABASE=$DATABASE sql -1 -f - <<'SQL'
\getenv user USERNAME
ALTER ROLE :"user" SUPERUSER;
SELECT format('REASSIGN OWNED BY %s TO %I', datdba::regrole, :'user') FROM pg_database
  WHERE datname = current_database() AND datdba <> 'radial_admin'::regrole \gexec
ALTER DATABASE :"DBNAME" OWNER TO :"user";
ALTER ROLE :"user" NOSUPERUSER;
SQL
}

# limit_user makes the user the owner of its database, and no more.
limit_user() {
  local owns
  owns=$(sql -A -t -d postgres <<'SQL'
\getenv user USERNAME
\getenv database DATABASE
\getenv key INTERNAL_KEY
ALTER ROLE radial_admin PASSWORD :'key';
ALTER ROLE :"user" NOSUPERUSER;
SELECT pg_get_userbyid(datdba) = :'user' FROM pg_database WHERE datname = :'database';
SQL
  )
  [[ $owns == t ]] || hand_over
}

# configure applies the user, password and database to the data in $1, while clients cannot connect. It runs the command in $2, if any,
# with the user as a superuser. The options override those that the owner of a database may have set.
configure() {
  local -x PGUSER=postgres PGOPTIONS='-c search_path=pg_catalog -c role=none -c default_transaction_read_only=off'
  local rights=SUPERUSER
  if [[ -e $1/unprivileged ]]; then
    PGUSER=radial_admin
    [[ ${2-} ]] || rights=
  fi
  pg_ctl start -D "$1" -t 86400 -o "$(options_for "$1") -c listen_addresses= -c log_min_error_statement=panic -c log_statement=none"
  [[ ! -e $1/standby.signal ]] || pg_ctl promote -D "$1" -t 86400
  sql -d postgres -v rights=$rights <<'SQL'
\getenv user USERNAME
\getenv password PASSWORD
\getenv database DATABASE
\getenv key INTERNAL_KEY
SELECT format('CREATE ROLE %I', n) FROM unnest(ARRAY[:'user', 'radial_replication']::name[]) n
  WHERE n NOT IN (SELECT rolname FROM pg_roles) \gexec
ALTER ROLE :"user" LOGIN :rights PASSWORD :'password';
ALTER ROLE radial_replication LOGIN REPLICATION PASSWORD :'key';
SELECT format('CREATE DATABASE %I OWNER %I', :'database', :'user')
  WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = :'database') \gexec
SQL
  PGOPTIONS= "${2-true}"
  [[ $PGUSER == postgres ]] || limit_user
  pg_ctl stop -D "$1" -t 86400
}

# cache_option gives the cache a quarter of the requested memory, unless the server's files set another size than initdb's 128 MB.
cache_option() {
  ((${MEMORY_REQUEST:-0} > 0)) || return 0
  if [[ $(postgres -C shared_buffers) == 16384 ]] && ! grep -qs '^shared_buffers' "$PGDATA/postgresql.auto.conf"; then
    echo "--shared_buffers=$((MEMORY_REQUEST < 64 ? 16 : MEMORY_REQUEST / 4))MB"
  fi
}

rm -rf "$new" "$PGDATA/postmaster.pid"
if [[ -d $PGDATA ]]; then
  chmod 700 "$PGDATA"
  [[ $HOSTNAME != "$NAME-0" ]] || configure "$PGDATA"
elif [[ $HOSTNAME != "$NAME-0" ]]; then
  pg_isready -q -h "$primary" || wait_for_primary
  copy_from "$primary"
else
  find_source
  if [[ $source ]]; then
    echo "The volume is empty: copying the data from $source."
    copy_from "$source"
    catch_up "$source"
    configure "$new"
  else
    initialize
    configure "$new" populate
  fi
fi
[[ -d $PGDATA ]] || mv "$new" "$PGDATA"
read -ra options <<<"$(cache_option) $(options_for "$PGDATA")" # Of two values, the later one counts.

# This shell remains the first process, which adopts orphans such as those of a probe that has timed out. The server would take the failure
# of one for a crash, and end all sessions.
postgres "${options[@]}" -c 'listen_addresses=*' -c "primary_conninfo=host=$primary user=radial_replication application_name=$HOSTNAME" &
postmaster=$!
for signal in HUP INT QUIT TERM; do trap "kill -$signal $postmaster 2>/dev/null || true" $signal; done
while kill -0 $postmaster 2>/dev/null; do wait $postmaster || true; done # A signal also ends the wait.
wait $postmaster
