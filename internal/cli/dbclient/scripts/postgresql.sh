shopt -s extglob
export PGHOST=$HOST PGPORT=$PORT PGUSER=$USERNAME PGPASSWORD=$PASSWORD PGDATABASE=$DATABASE
export PGSSLMODE=$TLS PGAPPNAME=radial PGCONNECT_TIMEOUT=20
[[ $TLS != verify-* || $ca ]] || export PGSSLMODE=verify-full PGSSLROOTCERT=system
[[ -z $ca ]] || export PGSSLROOTCERT=$ca
[[ $HOST != *,* ]] || export PGTARGETSESSIONATTRS=primary

# These queries return the application's schemas, and the objects in them that are part of neither an extension nor another object.
schemas="SELECT oid FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema$)' AND NOT EXISTS (
  SELECT FROM pg_depend WHERE classid = 'pg_namespace'::regclass AND objid = pg_namespace.oid AND deptype = 'e')"
contents="SELECT classid, objid, type, identity FROM pg_depend d, pg_identify_object(classid, objid, 0)
  WHERE refclassid = 'pg_namespace'::regclass AND refobjid IN ($schemas) AND deptype = 'n' AND classid <> 'pg_extension'::regclass
  AND NOT EXISTS (SELECT FROM pg_depend p WHERE (p.classid, p.objid, p.objsubid) = (d.classid, d.objid, 0) AND p.deptype IN ('e', 'i'))"
tables="SELECT c.oid, relkind, relowner, relacl, identity FROM ($contents) o JOIN pg_class c ON (c.tableoid, c.oid) = (classid, objid)"

# buffered lets a program use its pipes in large blocks, which saves processor time.
buffered() { if command -v stdbuf >/dev/null; then stdbuf -i64K -o64K "$@"; else "$@"; fi; }
sql() { buffered psql -X -w -q -A -t -v ON_ERROR_STOP=1 -v VERBOSITY=terse "$@"; }
query() {
  PGCLIENTENCODING=UTF8 sql -c 'BEGIN READ ONLY; SET LOCAL search_path = pg_catalog; SET LOCAL statement_timeout = 0' \
    -c 'SET LOCAL row_security = off' -f -
}

# A replica and a restored snapshot both have the identifier of their origin. Only the time of its start tells the latter apart.
identify() {
  query <<SQL
SELECT has_function_privilege('pg_control_system()', 'EXECUTE') AS may, 0 AS system \gset
\if :may
SELECT system_identifier AS system FROM pg_control_system() \gset
\endif
SELECT format(E'is %s\nis %s\nreads %s', lineage, server, CASE WHEN pg_is_in_recovery() THEN lineage ELSE server END)
  FROM pg_database, concat(:'system', '/', oid) lineage, concat(lineage, '/', extract(epoch FROM pg_postmaster_start_time())) server
  WHERE datname = current_database();
SELECT 'note The privileges of these roles are not copied: ' || string_agg(DISTINCT grantee::regrole::text, ', ') || '.'
  FROM ($tables) t, aclexplode(relacl) WHERE grantee NOT IN (0, relowner) AND pg_get_userbyid(grantee) <> current_user;
SELECT 'note These settings of the database or its user are not copied: ' || string_agg(DISTINCT split_part(setting, '=', 1), ', ') || '.'
  FROM pg_db_role_setting, unnest(setconfig) setting, pg_stat_activity
  WHERE pid = pg_backend_pid() AND setdatabase IN (0, datid) AND setrole IN (0, usesysid);
SQL
}

objects() {
  query <<SQL
SELECT 'object ' || translate(identity, E'\n', ' ') FROM ($contents) o ORDER BY type <> 'table', identity;
SELECT 'object large objects' FROM pg_largeobject_metadata LIMIT 1;
SQL
}

sessions() {
  query <<SQL
SELECT format('session %s of user %s', pid, usename) || coalesce(' from ' || host(client_addr), '') FROM pg_stat_activity
  WHERE datname = current_database() AND coalesce(backend_type, 'client backend') = 'client backend'
  AND application_name NOT IN ('radial', 'pg_dump', 'cnpg_metrics_exporter') AND usename NOT IN ('rdsadmin', 'cloudsqladmin', 'azuresu')
  AND (usename = current_user OR EXISTS (SELECT FROM ($tables) t WHERE has_table_privilege(usesysid, t.oid, 'INSERT, UPDATE, DELETE')));
SQL
}

count() {
  query <<SQL
SELECT format('SELECT concat_ws('' '', ''table'', count(*), %L) FROM ONLY %s', translate(identity, E'\n', ' '), identity)
  FROM ($tables) t WHERE relkind = 'r' \gexec
SELECT 'object ' || translate(identity, E'\n', ' ') FROM ($tables) t WHERE relkind <> 'r';
SELECT format('table %s large objects', count(*)) FROM pg_largeobject_metadata HAVING count(*) > 0;
SQL
}

dump() { buffered pg_dump -w --format=custom --compress=0 --no-subscriptions; }

# DROP OWNED would also revoke the user's privileges outside this database. Extensions stay, since the owner may be unable to create them.
wiping="SET LOCAL lock_timeout = '60s'; SET LOCAL statement_timeout = 0; SET LOCAL search_path = pg_catalog;
SELECT format('DROP %s IF EXISTS %s CASCADE', replace(type, ' object', ''), identity) FROM ($contents) o ORDER BY type <> 'table' \gexec
SELECT format('DROP SCHEMA %I', nspname) FROM pg_namespace n WHERE oid IN ($schemas) AND nspname <> 'public'
  AND pg_has_role(nspowner, 'USAGE') AND NOT EXISTS (SELECT FROM pg_depend WHERE (refclassid, refobjid) = (n.tableoid, n.oid)) \gexec
SELECT count(lo_unlink(oid)) FROM pg_largeobject_metadata;"

# portable adapts the start of a script to an ordinary owner and to older servers. It leaves the rest of its input unread, from the
# comment before the first function or table.
portable() {
  local line LC_ALL=C
  while IFS= read -r line; do
    case $line in
      'SET transaction_timeout = 0;') echo "SELECT set_config(name, '0', false) FROM pg_settings WHERE name = 'transaction_timeout';" ;;
      'COMMENT ON EXTENSION '*"';" | 'COMMENT ON SCHEMA public IS '*"';") ;;
      # Many servers have these for their administrators. They hold no data.
      'CREATE EXTENSION IF NOT EXISTS '@(pg_stat_statements|pg_buffercache|pgstattuple|pgaudit)' '*)
        printf '%s\n' "DO \$do\$ BEGIN $line EXCEPTION WHEN OTHERS THEN NULL; END \$do\$;" ;;
      'CREATE SCHEMA '*) printf '%s\n' "CREATE SCHEMA IF NOT EXISTS ${line#CREATE SCHEMA }" ;;
      *) printf '%s\n' "$line" ;;
    esac
    [[ ! $line =~ ^--\ .*\;\ Type:\ (FUNCTION|PROCEDURE|TABLE|BLOB) ]] || break
  done
}

# apply runs the SQL in $1 and then a dump in one transaction, which pg_restore commits only after it has read the whole dump.
apply() {
  printf '%s\n' "BEGIN; SET client_min_messages = error; SET idle_in_transaction_session_timeout = 0;" "$1" >"$HOME/start.sql" || exit
  buffered pg_restore --single-transaction --no-owner --no-tablespaces --no-publications --no-subscriptions "${@:2}" --file=- |
    { portable >>"$HOME/start.sql" && sql -f "$HOME/start.sql" -f -; } >/dev/null ||
    fail "The transaction has failed. If an extension or a role is missing, let an administrator or the initSql of a new target create it."
  sql <<<"SET search_path = pg_catalog; SELECT 'ANALYZE ' || identity FROM ($tables) t WHERE relkind IN ('r', 'm', 'p') \gexec" ||
    echo "note: The data is complete, but has no statistics yet: run ANALYZE."
}

load() { apply "" --no-acl; }

# The transaction makes it needless to wait for the whole dump.
export_whole() { dump; }
overwrite() { apply "$wiping" --no-acl; }

backup() {
  pg_dump -w --format=custom --no-subscriptions --file=database.dump
  printf %s "$USERNAME@$HOST/$DATABASE" >ORIGIN
}

# Privileges return only to the database that they come from. Elsewhere, a role of the same name may be another tenant's.
restore() {
  if [[ -e ORIGIN && $(<ORIGIN) == "$USERNAME@$HOST/$DATABASE" ]] && (apply "$wiping" <database.dump); then return; fi
  overwrite <database.dump
  echo "note: All objects belong to the resource's user, and have the default privileges."
}
