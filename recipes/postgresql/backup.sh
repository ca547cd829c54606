# Writes a consistent dump of the resource's database, and scripts for what a dump lacks: roles, some owners, and the database's settings.
set -euo pipefail
export PGHOST=$HOST PGUSER=$USERNAME PGPASSWORD=$PASSWORD PGDATABASE=$DATABASE
export PGOPTIONS='-c search_path=pg_catalog -c role=none' # The owner of the database may have set others.
query() { PGCLIENTENCODING=UTF8 psql -X -q -A -t -v ON_ERROR_STOP=1 -v user="$USERNAME"; }
PGOPTIONS= query <<<'SELECT pg_catalog.current_schemas(false)' >SCHEMAS
[[ $(query <<<'SHOW is_superuser') != off ]] || PGUSER=radial_admin PGPASSWORD=$INTERNAL_KEY

# Only some builds of version 16 and later have zstd, which a dump without tables reveals. The others get the fastest level of gzip.
compression=zstd:1
pg_dump --format=custom --compress=$compression --schema-only --exclude-schema='*' &>/dev/null || compression=1
pg_dump --format=custom --compress=$compression --file=database.dump
printf %s "$USERNAME" >USERNAME
query <<<'SELECT pg_database_size(current_database())' >SIZE

# A restore changes no role that exists, and gives this resource's user no login to another resource.
query >roles.sql <<'SQL'
SELECT format('SELECT %L WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = %L) \gexec',
  format('CREATE ROLE %I ', rolname) || CASE WHEN rolname IN (current_user, :'user') THEN '' ELSE concat_ws(' ',
    CASE WHEN rolcanlogin THEN 'LOGIN' END, CASE WHEN rolsuper THEN 'SUPERUSER' END, CASE WHEN NOT rolinherit THEN 'NOINHERIT' END,
    CASE WHEN rolcreatedb THEN 'CREATEDB' END, CASE WHEN rolcreaterole THEN 'CREATEROLE' END,
    CASE WHEN rolreplication THEN 'REPLICATION' END, CASE WHEN rolbypassrls THEN 'BYPASSRLS' END, 'CONNECTION LIMIT ' || rolconnlimit,
    'VALID UNTIL ' || quote_literal(rolvaliduntil), 'PASSWORD ' || quote_literal(rolpassword)) END, rolname)
  FROM pg_authid WHERE rolname !~ '^pg_' AND rolname <> 'radial_replication';
SELECT format('GRANT %s TO %s%s;', roleid::regrole, member::regrole, CASE WHEN admin_option THEN ' WITH ADMIN OPTION' END)
  FROM pg_auth_members WHERE member::regrole::text !~ '^pg_';
SQL

# restore.sh defines the functions that these two scripts call. Whoever owns an extension's objects has created it as a superuser.
query >extensions.sql <<'SQL'
SELECT format('SELECT pg_temp.create_extension(%L, %L, %L, %L);', extname, nspname, rolname, rolsuper OR EXISTS (
    SELECT FROM pg_depend member JOIN pg_shdepend owned USING (classid, objid) JOIN pg_database d ON d.oid = dbid
    WHERE datname = current_database() AND (member.deptype, member.refobjid, owned.deptype, owned.refobjid) = ('e', e.oid, 'o', extowner)))
  FROM pg_extension e JOIN pg_namespace n ON n.oid = extnamespace JOIN pg_roles r ON r.oid = extowner ORDER BY e.oid;
SQL
query >owners.sql <<'SQL'
SELECT format('CALL pg_temp.run_as(%L, true, %L);', pg_get_userbyid(owner), format('ALTER %s %I OWNER TO CURRENT_USER', kind, name))
  FROM (SELECT 'EVENT TRIGGER', evtname, evtowner FROM pg_event_trigger
    UNION ALL SELECT 'FOREIGN DATA WRAPPER', fdwname, fdwowner FROM pg_foreign_data_wrapper) objects (kind, name, owner);
SQL

query >settings.sql <<'SQL'
SELECT format('ALTER %s DATABASE :"new" SET %I = %s;', CASE WHEN setrole <> 0 THEN format('ROLE %s IN', setrole::regrole) END, name,
  CASE WHEN name ~ '^(search_path|temp_tablespaces|.*_preload_libraries)$' AND value <> '' THEN replace(value, '""', '''''')
    ELSE quote_literal(value) END)
  FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) setting,
    split_part(setting, '=', 1) name, substr(setting, strpos(setting, '=') + 1) value
  WHERE datname = current_database();
SELECT 'REVOKE ALL ON DATABASE :"new" FROM PUBLIC;' FROM pg_database WHERE datname = current_database() AND datacl IS NOT NULL;
SELECT format('GRANT %s ON DATABASE :"new" TO %s;', privilege_type, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END)
  FROM pg_database, aclexplode(datacl) WHERE datname = current_database();
SQL
