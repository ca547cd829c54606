# Restores into a new database, which takes the place of the resource's in one transaction once it is complete.
set -euo pipefail
export PGHOST=$HOST PGUSER=$USERNAME PGPASSWORD=$PASSWORD PGDATABASE=postgres PGOPTIONS='-c client_min_messages=warning'
[[ $DATABASE != postgres ]] || PGDATABASE=template1
new=radial_restore_new old=radial_restore_old
sql() { psql -X -q -A -t -v ON_ERROR_STOP=1 -v new=$new -v old=$old -v database="$DATABASE" -v owner="$USERNAME" "$@"; }
[[ $(sql <<<'SHOW is_superuser') != off ]] || PGUSER=radial_admin PGPASSWORD=$INTERNAL_KEY
# disconnect ends the sessions of the database whose oid the query $1 returns.
disconnect() { sql <<<"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datid IN ($1)" >/dev/null; }
clean_up() {
  disconnect "SELECT oid FROM pg_database WHERE datname IN (:'new', :'old')"
  sql <<<'DROP DATABASE IF EXISTS :"new"; DROP DATABASE IF EXISTS :"old";'
}
# Only a superuser can be given these objects. Their owner may be none here, so they stay with the role that restores them.
privileged='^[0-9; ]+(EVENT TRIGGER|FOREIGN DATA WRAPPER) '
load() {
  clean_up && sql <<<'CREATE DATABASE :"new" OWNER :"owner" TEMPLATE template0' && pg_restore --list database.dump >contents || return
  if grep -Eq "$privileged" contents; then
    pg_restore --file=- "$@" database.dump |
      LC_ALL=C sed -E '/^COPY .* FROM stdin;$/,/^\\\.$/b; /^ALTER (EVENT TRIGGER|FOREIGN DATA WRAPPER) .* OWNER TO .*;$/d' |
      sql -d $new >/dev/null
  else
    pg_restore --exit-on-error -d $new "$@" database.dump
  fi
}
trap 'clean_up || true' EXIT

if [[ -e roles.sql ]]; then
  sql -f roles.sql
  load
  sql -d $new -v user="$(<USERNAME)" <<'SQL'
SELECT format('REASSIGN OWNED BY %I TO %I', rolname, :'owner') FROM pg_roles WHERE rolname = :'user' AND NOT rolcanlogin \gexec
SQL
elif ! load; then # The backup predates the list of roles, and may name one that this server lacks.
  load --no-owner --no-acl --role="$USERNAME"
  echo "note: The owners and privileges in the backup could not be applied, so all objects belong to $USERNAME."
fi
sql -d $new -c ANALYZE
[[ ! -e settings.sql ]] || sql -f settings.sql

# Renaming blocks new sessions and waits for the present ones, so those must end while it waits.
present=$(sql <<<"SELECT coalesce(max(oid::bigint), 0) FROM pg_database WHERE datname = :'database'")
sql -1 -f - <<'SQL' &
SELECT format('ALTER DATABASE %I RENAME TO %I', datname, :'old') FROM pg_database WHERE datname = :'database' \gexec
ALTER DATABASE :"new" RENAME TO :"database";
SQL
swap=$!
while kill -0 $swap 2>/dev/null; do
  disconnect "$present" || true
  sleep 0.1
done
wait $swap
