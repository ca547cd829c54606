# shellcheck shell=bash
# shellcheck disable=SC2153 # The pod sets PASSWORD and DATABASE.
# These functions run in the pod of a server, as the user $USERNAME who owns the database $DATABASE.
export PGPASSWORD=$PASSWORD PGUSER=$USERNAME PGDATABASE=$DATABASE
sql() { psql -qAt -v ON_ERROR_STOP=1 -h 127.0.0.1 "$@"; }

renew() {
  local admin=postgres
  [[ -z ${INTERNAL_KEY-} ]] || admin=radial_admin
  sql -h "${PGHOST:-/tmp}" -U "$admin" -d postgres -c "DROP DATABASE $DATABASE (FORCE)" -c "CREATE DATABASE $DATABASE OWNER $USERNAME"
}

# fill loads a public file without its own database and owners.
fill() {
  sed -E '/^((DROP|CREATE) DATABASE |\\c |ALTER .* OWNER TO |COMMENT ON EXTENSION |REVOKE .* FROM rdsadmin)/ d
    s/\bgraphile_starter_visitor\b/other/; s/(TO|FROM|ROLE) (graphile_starter|postgres|prisma|discourse)\b/\1 CURRENT_USER/g' | sql
}

# describe leaves out the grants, which a copy does not carry. A dump revokes the use of the schema public also before it grants more.
describe() {
  sql -c "SELECT has_schema_privilege('public', 'public', 'USAGE')"
  pg_dump -h 127.0.0.1 | sed -E "/^(--|$|\\\\(un)?restrict |(ALTER DEFAULT .*)?GRANT |REVOKE USAGE ON SCHEMA public )/ d
    s/(TO|FROM|ROLE) $USERNAME\b/\1 owner/g"
}

migrate() {
  sql <<'SQL'
SELECT format('ALTER EXTENSION %I UPDATE', extname) FROM pg_extension WHERE extname <> 'plpgsql' \gexec
SELECT format('ALTER TABLE %s ADD migrated int', oid::regclass) FROM pg_class
  WHERE oid >= 16384 AND relkind IN ('r', 'p') AND oid NOT IN (SELECT inhrelid FROM pg_inherits) \gexec
CREATE TABLE migrated (id serial PRIMARY KEY);
SQL
}
