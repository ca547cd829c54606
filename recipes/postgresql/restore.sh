# Restores into a new database, which takes the place of the resource's in one transaction once it is complete.
set -euo pipefail
export PGHOST=$HOST PGUSER=$USERNAME PGPASSWORD=$PASSWORD PGDATABASE=postgres PGCLIENTENCODING=UTF8
export PGOPTIONS='-c client_min_messages=warning -c search_path=pg_catalog'
[[ $DATABASE != postgres ]] || PGDATABASE=template1
new=radial_restore_new old=radial_restore_old
user=$USERNAME # The backup's user owns the new database while it loads, because views and indexes may need those rights.
[[ ! -e roles.sql ]] || user=$(<USERNAME)
sql() { psql -X -q -A -t -v ON_ERROR_STOP=1 -v new=$new -v old=$old -v database="$DATABASE" -v owner="$USERNAME" -v user="$user" "$@"; }
[[ $(sql <<<'SHOW is_superuser') != off ]] || PGUSER=radial_admin PGPASSWORD=$INTERNAL_KEY
# disconnect ends the sessions of the database whose oid the query $1 returns.
disconnect() { sql <<<"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datid IN ($1)" >/dev/null; }
clean_up() {
  disconnect "SELECT oid FROM pg_database WHERE datname IN (:'new', :'old')"
  sql <<<'DROP DATABASE IF EXISTS :"new"; DROP DATABASE IF EXISTS :"old";'
}

# administer runs its input in the new database, where it fires no event trigger of the backup, and can call two routines:
#   - run_as runs a statement as a role that is the database's owner, or a superuser, within that transaction alone.
#   - create_extension returns a note if it must leave an extension to the dump, which creates it as the role that restores.
administer() {
  sql -d $new "$@" -f /dev/fd/3 -f - 3<<'SQL'
SET session_replication_role = replica;
CREATE PROCEDURE pg_temp.run_as(who name, superuser bool, statement text) LANGUAGE plpgsql AS $body$
DECLARE
  raised bool := superuser AND NOT (SELECT rolsuper FROM pg_roles WHERE rolname = who);
  owner regrole := (SELECT datdba FROM pg_database WHERE datname = current_database());
BEGIN
  IF raised THEN EXECUTE format('ALTER ROLE %I SUPERUSER', who); END IF;
  EXECUTE format('ALTER DATABASE %1$I OWNER TO %2$I; SET ROLE %2$I', current_database(), who);
  EXECUTE statement;
  EXECUTE format('RESET ROLE; ALTER DATABASE %I OWNER TO %s', current_database(), owner);
  IF raised THEN EXECUTE format('ALTER ROLE %I NOSUPERUSER', who); END IF;
END $body$;
CREATE FUNCTION pg_temp.create_extension(what name, namespace name, who name, superuser bool) RETURNS SETOF text LANGUAGE plpgsql AS $body$
BEGIN
  CALL pg_temp.run_as(who, superuser, format('CREATE EXTENSION IF NOT EXISTS %I SCHEMA %I', what, namespace));
EXCEPTION WHEN OTHERS THEN
  RETURN NEXT format('note: The extension %s cannot belong to %s: %s.', what, who, SQLERRM);
END $body$;
SQL
}

# create_database gives the new database the encoding and the locale that the dump names.
create_database() {
  local create='CREATE DATABASE :"new" OWNER :"user" TEMPLATE template0' locale
  local option="(ENCODING|(BUILTIN_)?LOCALE|(LOCALE|LC|ICU)_[A-Z]+) = (('[^']*')+|[a-z]+)"
  locale=$(pg_restore --create --use-list=/dev/null --file=- database.dump |
    LC_ALL=C sed -nE "s/^CREATE DATABASE .* WITH TEMPLATE = template0(( $option)*).*/\1/p") || return
  sql <<<"$create$locale" && return
  sql <<<"$create" && echo "note: This server lacks the backup's$locale. With its own locale, text may sort and compare differently."
}

# extensions prints the calls that create them. A backup that does not name their owners gives the user those that it may create.
extensions() {
  local name='"?([A-Za-z0-9_. -]+)"?'
  if [[ -e extensions.sql ]]; then
    cat extensions.sql
  else
    pg_restore --use-list=<(grep -aE '^[0-9; ]+EXTENSION ' contents) --file=- database.dump |
      sed -nE "s/^CREATE EXTENSION IF NOT EXISTS $name WITH SCHEMA $name;\$/SELECT pg_temp.create_extension('\1', '\2', :'owner', false);/p"
  fi
}

# A dump loads without a search path, so a function of an index or a generated column finds nothing whose schema it does not name.
# lend_path gives each new function the path of the backup's user until take_path. The superuser's own statements never get it.
lend_path() {
  administer -v schemas="$(cat SCHEMAS 2>/dev/null || echo '{public}')" <<'SQL'
CREATE SCHEMA radial_restore;
CREATE TABLE radial_restore.path AS SELECT :'schemas'::name[] schemas;
CREATE TABLE radial_restore.lent (function regprocedure);
CREATE FUNCTION radial_restore.lend() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS $body$
DECLARE f record;
BEGIN
  FOR f IN SELECT p.oid::regprocedure id, schemas || schema_name::name || '{public}'::name[] path
    FROM pg_event_trigger_ddl_commands() JOIN pg_proc p ON p.oid = objid, radial_restore.path
    WHERE NOT in_extension AND NOT EXISTS (SELECT FROM unnest(proconfig) setting WHERE setting LIKE 'search_path=%')
  LOOP
    EXECUTE format('ALTER FUNCTION %s SET search_path = %s', f.id, (SELECT string_agg(quote_ident(s), ', ') FROM unnest(f.path) s));
    INSERT INTO radial_restore.lent VALUES (f.id);
  END LOOP;
END $body$;
CREATE EVENT TRIGGER radial_restore ON ddl_command_end WHEN TAG IN ('CREATE FUNCTION') EXECUTE FUNCTION radial_restore.lend();
SQL
}
take_path() {
  administer <<'SQL'
SELECT format('ALTER FUNCTION %s RESET search_path', function) FROM radial_restore.lent \gexec
DROP SCHEMA radial_restore CASCADE;
SQL
}

# Only a superuser can be given these objects, so they stay with the role that restores them until owners.sql runs.
privileged='^[0-9; ]+(EVENT TRIGGER|FOREIGN DATA WRAPPER) '
load() {
  clean_up && create_database && pg_restore --exit-on-error -d $new --use-list=first "$@" database.dump && extensions | administer || return
  [[ ! $needs_path ]] || lend_path || return
  if grep -Eq "$privileged" contents; then
    pg_restore --file=- --use-list=rest "$@" database.dump |
      LC_ALL=C sed -E '/^COPY .* FROM stdin;$/,/^\\\.$/b; /^ALTER (EVENT TRIGGER|FOREIGN DATA WRAPPER) .* OWNER TO .*;$/d' |
      sql -d $new >/dev/null || return
  else
    pg_restore --exit-on-error -d $new --use-list=rest "$@" database.dump || return
  fi
  sql -d $new -c ANALYZE && { [[ ! $needs_path ]] || take_path; }
}

# try_load loads once more if a name was not found, and prints only the last attempt's messages.
try_load() {
  local needs_path= status=0
  load "$@" >notes 2>errors || status=$?
  if ((status != 0)) && grep -aq 'does not exist' errors && ! grep -aq 'role ".*" does not exist' errors; then
    needs_path=true status=0
    load "$@" >notes 2>errors || status=$?
  fi
  cat notes && cat errors >&2
  return $status
}

trap 'clean_up || true' EXIT
# The schemas come first, because the extensions need them.
pg_restore --list database.dump >contents
LC_ALL=C sed -En '/^[0-9; ]+SCHEMA /p' contents >first
LC_ALL=C sed -E '/^[0-9; ]+SCHEMA /d' contents >rest

if [[ -e roles.sql ]]; then
  sql -f roles.sql
  try_load
  [[ ! -e owners.sql ]] || administer <owners.sql
  administer <<'SQL'
ALTER DATABASE :"new" OWNER TO :"owner";
SELECT format('CALL pg_temp.run_as(%L, true, %L)', :'owner', format('REASSIGN OWNED BY %I TO CURRENT_USER', rolname))
  FROM pg_roles WHERE rolname = :'user' AND NOT rolcanlogin \gexec
SQL
elif ! try_load; then # The backup predates the list of roles, and may name one that this server lacks.
  try_load --no-owner --no-acl --role="$USERNAME"
  echo "note: The owners and privileges in the backup could not be applied, so all objects belong to $USERNAME."
fi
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
