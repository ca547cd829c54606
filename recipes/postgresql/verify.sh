# shellcheck shell=bash
# Restores the backup in the working directory into a throwaway server, with the script $1, and reads every table. The server listens
# only on a socket, and has no background workers, which would run scheduled jobs and subscriptions. Further arguments are its
# settings. LOAD_ONLY leaves out the reading.
set -euo pipefail
HOST=$(mktemp -d)
export HOST PORT=5432 USERNAME=radial_verify PASSWORD=none INTERNAL_KEY=none DATABASE=radial_verify
sql() { psql -X -q -A -t -v ON_ERROR_STOP=1 -h "$HOST" -U radial_admin "$@"; }

initdb -D ../server -U radial_admin -E UTF8 --auth=trust --no-sync >/dev/null
printf '%s\n' "listen_addresses = ''" "unix_socket_directories = '$HOST'" 'max_worker_processes = 0' 'autovacuum = off' 'fsync = off' \
  'full_page_writes = off' 'wal_level = minimal' 'max_wal_senders = 0' 'max_wal_size = 256MB' "${@:2}" >>../server/postgresql.conf
pg_ctl start -s -D ../server -l ../server.log -t 3600 || { cat ../server.log && exit 1; }
trap 'pg_ctl stop -s -D ../server -m immediate' EXIT
sql -d postgres -c "CREATE ROLE $USERNAME LOGIN" -c "CREATE DATABASE $DATABASE OWNER $USERNAME"

# A backup from connection data expects a server that already has the roles of its policies, and the extensions of an administrator.
if [[ -e ORIGIN ]]; then
  pg_restore --schema-only --file=../schema.sql database.dump
  {
    sed -nE "s/^(CREATE SCHEMA .*);$/\1 AUTHORIZATION $USERNAME;/p; /^CREATE EXTENSION .*;$/p" ../schema.sql
    sed -nE '/^CREATE POLICY / { s/ (USING|WITH CHECK) \(.*|;$//; s/.* TO //p }' ../schema.sql | sed 's/, /\n/g' | sed 's/.*/CREATE ROLE &;/'
  } | sql -d $DATABASE -v ON_ERROR_STOP=0 2>/dev/null # The restore names what is still missing.
fi

bash -c "$1"
[[ -z ${LOAD_ONLY-} ]] || exit 0

export PGOPTIONS='-c search_path=pg_catalog -c role=none -c statement_timeout=0'
sql -d $DATABASE >../counts <<'SQL'
SELECT format('SELECT count(*) FROM ONLY %s', oid::regclass) FROM pg_class
  WHERE relkind = 'r' AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$)' \gexec
SQL
awk '{ rows += $1 } END { printf "proved %d %.0f\n", NR, rows }' ../counts
