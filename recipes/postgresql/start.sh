# Starts PostgreSQL. The first pod is the primary, and the others are streaming replicas.
set -euo pipefail
export PGPASSWORD=$INTERNAL_KEY
primary=$NAME-0.$DOMAIN replica=$NAME-1.$DOMAIN
new=$PGDATA.new # It becomes PGDATA only when it is complete.
sql() { psql -X -q -v ON_ERROR_STOP=1 "$@"; }
copy_from() { pg_basebackup -h "$1" -U radial_replication -D "$new" --checkpoint=fast && touch "$new/standby.signal"; }

initialize() {
  initdb -D "$new" -U postgres -E UTF8 --data-checksums --auth-local=trust --auth-host=scram-sha-256
  printf 'host %s all scram-sha-256\n' 'all all' 'replication radial_replication' >>"$new/pg_hba.conf"
  printf '%s\n' "unix_socket_directories = '$PGHOST'" "wal_keep_size = 512MB" >>"$new/postgresql.conf"
}

# configure applies the user, password and database to the data in $1 and runs the SQL in $2, while clients cannot connect.
configure() {
  pg_ctl start -D "$1" -t 86400 -o "-c listen_addresses= -c log_min_error_statement=panic -c log_statement=none"
  [[ ! -e $1/standby.signal ]] || pg_ctl promote -D "$1" -t 86400
  sql -U postgres -d postgres <<'SQL'
\getenv user USERNAME
\getenv password PASSWORD
\getenv database DATABASE
\getenv key INTERNAL_KEY
SELECT format('CREATE ROLE %I', n) FROM unnest(ARRAY[:'user', 'radial_replication']::name[]) n
  WHERE n NOT IN (SELECT rolname FROM pg_roles) \gexec
ALTER ROLE :"user" LOGIN SUPERUSER PASSWORD :'password';
ALTER ROLE radial_replication LOGIN REPLICATION PASSWORD :'key';
SELECT format('CREATE DATABASE %I OWNER %I', :'database', :'user')
  WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = :'database') \gexec
SQL
  PGUSER=$USERNAME PGDATABASE=$DATABASE sql <<<"$2"
  pg_ctl stop -D "$1" -t 86400
}

rm -rf "$new" "$PGDATA/postmaster.pid"
if [[ -d $PGDATA ]]; then
  chmod 700 "$PGDATA"
  [[ $HOSTNAME != "$NAME-0" ]] || configure "$PGDATA" ""
elif [[ $HOSTNAME != "$NAME-0" ]]; then
  until pg_isready -q -h "$primary"; do sleep 1; done
  copy_from "$primary"
elif pg_isready -q -h "$replica"; then
  echo "The volume is empty: copying the data from $replica."
  copy_from "$replica"
  configure "$new" ""
else
  initialize
  configure "$new" "$INIT_SQL"
fi
[[ -d $PGDATA ]] || mv "$new" "$PGDATA"
exec postgres -c 'listen_addresses=*' -c "primary_conninfo=host=$primary user=radial_replication application_name=$HOSTNAME"
