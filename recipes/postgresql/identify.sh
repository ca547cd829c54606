# shellcheck shell=bash disable=SC2153 # The pod sets PASSWORD and DATABASE.
# Says which data the server has; see job.sh. Replicas share the system identifier, and a new volume gets another.
set -euo pipefail
export PGHOST=$HOST PGUSER=$USERNAME PGPASSWORD=$PASSWORD PGDATABASE=$DATABASE PGOPTIONS='-c search_path=pg_catalog -c role=none'
psql -X -q -A -t -v ON_ERROR_STOP=1 <<'SQL'
SELECT 'data ' || system_identifier FROM pg_control_system();
-- Extensions and their parts do not count, because an image may create them in each new database.
SELECT 'empty' WHERE NOT EXISTS (SELECT FROM pg_largeobject_metadata) AND NOT EXISTS (
  SELECT FROM pg_depend d JOIN pg_namespace n ON (n.tableoid, n.oid) = (refclassid, refobjid)
  WHERE nspname !~ '^(pg_|information_schema$)' AND deptype = 'n' AND classid <> 'pg_extension'::regclass AND NOT EXISTS (
    SELECT FROM pg_depend p WHERE (p.classid, p.objid, p.objsubid) = (d.classid, d.objid, 0) AND p.deptype IN ('e', 'i')));
SQL
