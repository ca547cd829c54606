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
forced="SELECT * FROM ($tables) t WHERE relkind = 'r' AND row_security_active(oid)"
# The administrator of a hosted server may create extensions and event triggers without being a superuser.
is_admin="EXISTS (SELECT FROM pg_roles WHERE (rolname = current_user AND rolsuper)
  OR (rolname IN ('rds_superuser', 'cloudsqlsuperuser', 'azure_pg_admin', 'neon_superuser') AND pg_has_role(oid, 'MEMBER')))"

# buffered lets a program use its pipes in large blocks, which saves processor time.
buffered() { if stdbuf -o64K true &>/dev/null; then stdbuf -i64K -o64K "$@"; else "$@"; fi; }
sql() { buffered psql -X -w -q -A -t -v ON_ERROR_STOP=1 -v VERBOSITY=terse "$@"; }
query() {
  PGCLIENTENCODING=UTF8 sql -c 'BEGIN READ ONLY; SET LOCAL search_path = pg_catalog; SET LOCAL statement_timeout = 0' \
    -c 'SET LOCAL row_security = off' "$@" -f -
}

server_id() {
  query <<<"SELECT CASE WHEN has_function_privilege('pg_control_system()', 'EXECUTE')
    THEN 'SELECT system_identifier FROM pg_control_system()' ELSE 'SELECT 0' END \gexec"
}

# A replica and a restored snapshot both have the identifier of their origin. Only the time of its start tells the latter apart.
identify() {
  local system
  system=$(server_id)
  query -v system="$system" <<SQL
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

# Forced row security hides rows from their owner, so it is lifted in a transaction that is never committed. That happens only in a
# target, because dump_with refuses such a source.
count() {
  query <<SQL
SELECT 'ROLLBACK; BEGIN; SET LOCAL search_path = pg_catalog; SET LOCAL statement_timeout = 0; SET LOCAL row_security = off'
  WHERE EXISTS ($forced) \gexec
SELECT format('ALTER TABLE %s NO FORCE ROW LEVEL SECURITY', identity) FROM ($forced) t \gexec
SELECT format('SELECT concat_ws('' '', ''table'', count(*), %L) FROM ONLY %s', translate(identity, E'\n', ' '), identity)
  FROM ($tables) t WHERE relkind = 'r' \gexec
SELECT 'object ' || translate(identity, E'\n', ' ') FROM ($tables) t WHERE relkind <> 'r';
SELECT format('table %s large objects', count(*)) FROM pg_largeobject_metadata HAVING count(*) > 0;
SQL
}

dump_with() {
  local hidden
  hidden=$(query <<<"SELECT string_agg(identity, ', ') FROM ($forced) t")
  [[ -z $hidden ]] ||
    fail "Row security may hide rows from this user: use --login-secret with a role that has BYPASSRLS. It applies to $hidden."
  buffered pg_dump -w --format=custom --no-subscriptions "$@"
}

dump() { dump_with --compress=0; }
schema() { dump_with --schema-only; }

# read_schema moves the start of the dump on the standard input, which has its whole schema, to the file $schema.
read_schema() {
  : >"$schema"
  until pg_restore --list "$schema" &>"$HOME/list"; do
    dd bs=1M count=4 iflag=fullblock of="$HOME/block" 2>/dev/null
    [[ -s $HOME/block && $(wc -c <"$schema") -lt $((256 << 20)) ]] ||
      fail "The dump cannot be read ($(tail -n 1 "$HOME/list")). Nothing was changed."
    cat "$HOME/block" >>"$schema"
  done
}

# entries prints the dump's entries of the kinds that match $1. Further arguments go to grep.
entries() { pg_restore --list "$schema" | { LC_ALL=C grep -aE "${@:2}" "^[0-9; ]+($1) " || (($? == 1)); }; }
extensions() { entries EXTENSION | awk '{ print $6 }'; }

# These kinds of entries do not load as pg_restore writes them.
event_triggers='(COMMENT - )?EVENT TRIGGER'
privileges='(DEFAULT )?ACL'
refreshes=' 0 [0-9]+ MATERIALIZED VIEW DATA'
special="SCHEMA|(COMMENT - )?EXTENSION|COMMENT - SCHEMA public|BLOB|$event_triggers|$privileges|$refreshes"

# to_sql prints a part of a dump for any owner and for older servers. It changes only the lines before the first entry.
to_sql() {
  local line
  buffered pg_restore --no-owner --no-tablespaces --no-publications --no-subscriptions --file=- "$@" | {
    while LC_ALL=C IFS= read -r line; do
      case $line in
        'SET transaction_timeout = 0;') echo "SELECT set_config(name, '0', false) FROM pg_settings WHERE name = 'transaction_timeout';" ;;
        # Functions may rely on the user's own search path. A superuser gets none, lest other roles' objects take over its session.
        *"set_config('search_path', '', false);") echo "$line SELECT set_config(name, 'pg_catalog, ' || reset_val, false)
          FROM pg_settings WHERE name = 'search_path' AND reset_val <> '' AND current_setting('is_superuser') = 'off';" ;;
        *) printf '%s\n' "$line" ;;
      esac
      [[ $line != '-- '*'Name: '* ]] || break
    done
    cat
  }
}

part() { entries "$1" >"$HOME/part" && to_sql --use-list="$HOME/part" "${@:2}" "$schema"; }

# optional turns the failure of an entry into a note.
optional() {
  LC_ALL=C awk -v tag="\$radial$RANDOM$RANDOM" '
    /^-- (Name: |PostgreSQL database dump complete)/ && open {
      print "EXCEPTION WHEN insufficient_resources OR lock_not_available OR transaction_rollback THEN RAISE; WHEN OTHERS THEN"
      print "RAISE INFO $$note: The % was left out: %.$$, " tag "n$" name tag "n$, SQLERRM; END " tag "$;"
      open = 0
    }
    /^-- Name: / {
      split(substr($0, 10), words, /; (Type|Schema): /)
      name = (words[2] ~ /ACL/ ? "revocation on" : words[2] == "COMMENT" ? "comment on" : tolower(words[2])) " " words[1]
    }
    name && !open && /^[A-Z]/ { print "DO " tag "$ BEGIN"; open = 1 }
    { print }'
}

# revocations prints what the dump revokes from everyone, and from the owners of tables. It grants nothing to another role.
revocations() {
  part "$privileges" | LC_ALL=C awk -v role='("([^"]|"")*"|[^ "]+)' '
    /^-- (Name: |PostgreSQL database dump complete)/ { printf "%s", closed; closed = owner = ""; entry = /^-- Name: / }
    !entry || /^--/ { print; next }
    { sub("^ALTER DEFAULT PRIVILEGES FOR ROLE " role, "ALTER DEFAULT PRIVILEGES") }
    /^(ALTER DEFAULT PRIVILEGES )?REVOKE .* FROM PUBLIC;$/ { closed = closed $0 "\n"; next }
    /^GRANT (ALL|USAGE) ON SCHEMA .* TO PUBLIC;$/ { closed = "" }
    /^REVOKE .* ON TABLE / && !/ TABLE pg_catalog\./ && match($0, " FROM " role ";$") {
      owner = substr($0, RSTART + 6)
      print substr($0, 1, RSTART) "FROM CURRENT_USER;"
    }
    /^GRANT / && match($0, " TO " role ";$") && substr($0, RSTART + 4) == owner { print substr($0, 1, RSTART) "TO CURRENT_USER;" }'
}

# A transaction can hold only some thousand locks. Dropping a table takes many and moving it takes one, so many tables are moved aside,
# and dropped after the commit. Large objects wait likewise.
# DROP OWNED would also revoke the user's privileges outside this database. Extensions stay, since the owner may be unable to create them.
aside='^radial_replaced_[0-9]+_[0-9]+[.]'
wiping="SET LOCAL lock_timeout = '60s'; SET LOCAL statement_timeout = 0; SET LOCAL search_path = pg_catalog;
WITH t AS (SELECT identity, concat('radial_replaced_', txid_current(), '_', relnamespace) place
    FROM ($tables) t JOIN pg_class c ON c.oid = t.oid WHERE c.relkind IN ('r', 'p') AND pg_has_role(c.relowner, 'USAGE'))
  SELECT format('CREATE SCHEMA IF NOT EXISTS %I; ALTER TABLE %s SET SCHEMA %1\$I', place, identity) FROM t
  WHERE (SELECT count(*) > 100 FROM t) AND has_database_privilege(current_database(), 'CREATE') \gexec
SELECT format('DROP %s IF EXISTS %s CASCADE', replace(type, ' object', ''), identity) FROM ($contents) o WHERE identity !~ '$aside'
  ORDER BY type <> 'table' \gexec
SELECT format('DROP SCHEMA %I', nspname) FROM pg_namespace n WHERE oid IN ($schemas) AND nspname <> 'public'
  AND pg_has_role(nspowner, 'USAGE') AND NOT EXISTS (SELECT FROM pg_depend WHERE (refclassid, refobjid) = (n.tableoid, n.oid)) \gexec
SELECT count(lo_unlink(oid)) FROM pg_largeobject_metadata WHERE lomacl IS NOT NULL OR pg_get_userbyid(lomowner) <> current_user;
SELECT coalesce(array_agg(oid), '{}') AS earlier FROM pg_largeobject_metadata \gset"
sweeping="SET search_path = pg_catalog; SET lock_timeout = '60s';
SELECT format('DROP TABLE IF EXISTS %s CASCADE', identity) FROM ($tables) t WHERE identity ~ '$aside' AND relkind IN ('r', 'p')
  ORDER BY relkind = 'p', oid DESC \gexec
SELECT format('DROP SCHEMA %I', nspname) FROM pg_namespace WHERE nspname || '.' ~ '$aside' \gexec
SELECT format('SELECT count(lo_unlink(o)) FROM unnest(%L::oid[]) o', array_agg(o))
  FROM (SELECT unnest(:'earlier'::oid[]) EXCEPT SELECT unnest(:'loaded'::oid[])) surplus (o) GROUP BY o::bigint / 1000 \gexec"

# The user's default privileges would apply to all that is loaded, also where the dump has revoked them. The dump brings them back.
resetting="SELECT format('ALTER DEFAULT PRIVILEGES %s REVOKE ALL ON %s FROM %s', 'IN SCHEMA ' || nullif(defaclnamespace, 0)::regnamespace,
    (ARRAY['TABLES', 'SEQUENCES', 'FUNCTIONS', 'TYPES', 'SCHEMAS', 'LARGE OBJECTS'])[strpos('rSfTnL', defaclobjtype::text)],
    coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'))
  FROM pg_default_acl, aclexplode(defaclacl) WHERE pg_get_userbyid(defaclrole) = current_user AND grantee <> defaclrole \gexec
ALTER DEFAULT PRIVILEGES GRANT ALL ON FUNCTIONS TO PUBLIC; ALTER DEFAULT PRIVILEGES GRANT ALL ON TYPES TO PUBLIC;"

# large_objects creates those of the dump, or empties them if they are among the replaced ones.
large_objects() {
  echo "SELECT ARRAY[NULL" && part BLOB | sed -nE "s/^SELECT pg_catalog.lo_create\(('[0-9]+')\);$/, \1/p" || return
  printf '%s\n' "]::oid[] AS loaded \gset
SELECT count(lo_create(o)) FROM (SELECT unnest(:'loaded'::oid[]) EXCEPT SELECT unnest(:'earlier'::oid[])) new (o);
SELECT count(lo_close(file + lo_truncate(file, 0)))
  FROM (SELECT unnest(:'loaded'::oid[]) INTERSECT SELECT unnest(:'earlier'::oid[])) kept (o), lo_open(o, x'20000'::int) file;"
}

# rows prints the data of the dump whose rest is on the standard input, without the transaction that surrounds its large objects.
rows() {
  local large filter=(cat)
  large=$(entries BLOBS) || return
  [[ -z $large ]] || filter=(sed -E '/^COPY /,/^\\\.$/ b; /^-- Data for Name: .*; Type: BLOBS;/,/^COMMIT;$/ { /^(BEGIN|COMMIT);$/ d }')
  cat "$schema" - | { to_sql "$@" --section=data && cat >/dev/null; } | LC_ALL=C "${filter[@]}"
}

# transaction prints an open transaction that runs the SQL in $1 and loads the dump, or only its schema if $2 is --schema-only. The
# privileges of other roles are loaded only if $at_origin is set.
at_origin=
transaction() {
  local ordinary=(--use-list="$HOME/ordinary" "${@:2}")
  entries "$special" -v >"$HOME/ordinary" && revocations >"$HOME/revocations" || return

  printf '%s\n' "BEGIN; SET client_min_messages = error; SET idle_in_transaction_session_timeout = 0; SET statement_timeout = 0;
    SET search_path = pg_catalog; SELECT '{}' AS earlier \gset" "$1" || return
  # The target may have these defaults from an earlier copy. They must not apply before the end of the dump sets them again.
  sed -nE 's/^(ALTER DEFAULT PRIVILEGES) REVOKE (.*) FROM PUBLIC;$/\1 GRANT \2 TO PUBLIC;/p' "$HOME/revocations" || return
  large_objects || return
  part SCHEMA | LC_ALL=C sed 's/^CREATE SCHEMA /&IF NOT EXISTS /' || return
  part EXTENSION | optional || return

  to_sql "${ordinary[@]}" --section=pre-data "$schema" || return
  [[ ${2-} ]] || rows "${ordinary[@]}" || return
  to_sql "${ordinary[@]}" --section=post-data "$schema" || return
  # A materialized view is refreshed as its owner would do it. Its query may need a setting of the application, or fail on newer data.
  [[ ${2-} ]] || part "$refreshes" --enable-row-security | optional || return

  if [[ $at_origin ]]; then part "$privileges"; else optional <"$HOME/revocations"; fi || return
  part "$event_triggers" | optional
}

# execute runs a script. It shows the server's errors and hints, but not their details, which may have rows.
execute() {
  sql -v VERBOSITY=default -f - 2>&1 >/dev/null | LC_ALL=C awk '
    !sub(/^psql:[^ ]* /, "") && !/^HINT: / { next }
    /^WARNING: +no privileges could be revoked/ && !warned++ {
      print "note: Some privileges that the source has revoked remain, on objects that another role owns, such as parts of extensions."
    }
    /^WARNING: / { next }
    { sub(/^[^ ]+ +note: /, "note: "); print }
    /^ERROR: +(role|type|schema|operator class|access method|language) .* does not exist/ {
      print "Let an administrator create the missing role or extension in the target. The parameter initSql does that only in a new one."
    }
    /^ERROR: +(function|relation|text search) .* does not exist/ {
      print "An extension may be missing in the target. Or a function names something without its schema, and needs a SET search_path."
    }' >&2
}

# psql itself runs BEFORE_OVERWRITE of recipes/job.sh, because this script writes statements long before the server has executed them.
committing='\set allowed `sh -c "${BEFORE_OVERWRITE-}" >&2 && echo true || echo false`
\if :allowed
COMMIT;
\else
\quit
\endif'

# apply runs the SQL in $1 and then the dump in one transaction, which it commits only after pg_restore has read the whole dump.
apply() {
  if ! { transaction "$1" && printf '%s\n' "$committing" "SELECT 1 \g '$HOME/committed'" "${1:+$sweeping}"; } | execute; then
    [[ -e $HOME/committed ]] || fail "The transaction has failed."
    note "The data is complete, but some of the replaced data remains, as large objects or in schemas named radial_replaced_*."
  fi
  [[ -e $HOME/committed ]] || fail "The transaction was not committed."
  sql <<<"SET search_path = pg_catalog; SELECT 'ANALYZE ' || identity FROM ($tables) t WHERE relkind IN ('r', 'm', 'p') \gexec" ||
    note "The data is complete, but has no statistics yet: run ANALYZE."
}

# user_schemas prints the schemas with tables that are named after an owner in the dump, whose search_path finds them as "$user".
user_schemas() {
  entries 'SCHEMA|TABLE|VIEW' | awk '{ owners[$NF] } $4 != "SCHEMA" { used[$5] }
    END { for (name in used) if (name in owners) print name }'
}

# differences reads the settings and the privileges of the source's database from the statements that would create it.
differences() {
  local database
  database=$(pg_restore --create --schema-only --file=- "$schema" | LC_ALL=C sed -nE 's/[^ -~]/?/g; /^(CREATE|[A-Z, ]+ ON) DATABASE /p')
  query -v database="$database" -v extensions="$(extensions)" -v triggers="$(entries 'EVENT TRIGGER' | awk '{ print $7 }')" \
    -v user_schemas="$(user_schemas)" >&2 <<SQL
WITH source AS (SELECT jsonb_object_agg(m[1], btrim(m[2], '''')) s FROM regexp_matches(:'database', '([A-Z_]+) = (''[^'']*''|\w+)', 'g') m)
SELECT format('note: The source has the %s %s, but the target has %s. %s', name, was, becomes, effect)
  FROM source, pg_database d, to_jsonb(d) t, LATERAL (VALUES
    ('encoding', s ->> 'ENCODING', pg_encoding_to_char(encoding)::text, 'Text is converted, which can fail.'),
    ('collation',
      concat_ws(' ', nullif(s ->> 'LOCALE_PROVIDER', 'libc'),
        coalesce(s ->> 'ICU_LOCALE', s ->> 'BUILTIN_LOCALE', s ->> 'LC_COLLATE', s ->> 'LOCALE'), s ->> 'ICU_RULES'),
      concat_ws(' ', CASE t ->> 'datlocprovider' WHEN 'i' THEN 'icu' WHEN 'b' THEN 'builtin' END,
        coalesce(t ->> 'datlocale', t ->> 'daticulocale', t ->> 'datcollate'), t ->> 'daticurules'),
      'Text may sort differently.'),
    ('locale', coalesce(s ->> 'LC_CTYPE', s ->> 'LOCALE'), t ->> 'datctype', 'ILIKE, lower and upper may give other results.')
  ) settings (name, was, becomes, effect)
  WHERE datname = current_database() AND lower(replace(was, '-', '')) <> lower(replace(becomes, '-', ''));

SELECT format('note: Every role has the privilege %s on the target database, which the source has revoked.', p)
  FROM unnest(ARRAY['CONNECT', 'TEMPORARY']) p WHERE has_database_privilege('public', current_database(), p)
  AND :'database' ~ format('(?n)^REVOKE \S*(ALL|%s).* FROM PUBLIC;', p) AND :'database' !~ format('(?n)^GRANT \S*(ALL|%s).* TO PUBLIC;', p);

SELECT format('note: %s: %s.', difference, string_agg(e, ', ')) FROM (
  SELECT e, CASE
    WHEN NOT pg_has_role(extowner, 'USAGE') THEN 'These extensions belong to another role in the target, which alone can update them'
    WHEN extowner IS NOT NULL THEN NULL
    WHEN a.name IS NULL THEN 'The target does not offer these extensions, so they are left out, and whatever uses them fails'
    WHEN superuser AND to_jsonb(v) ->> 'trusted' IS DISTINCT FROM 'true' AND NOT $is_admin
      THEN 'These extensions are left out, and whatever uses them fails, unless a superuser creates them in the target' END difference
  FROM unnest(string_to_array(:'extensions', E'\n')) e LEFT JOIN pg_extension ON extname = e
    LEFT JOIN pg_available_extensions a ON a.name = e
    LEFT JOIN pg_available_extension_versions v ON (v.name, version) = (a.name, default_version)) d
  WHERE difference IS NOT NULL GROUP BY difference;

SELECT format('note: These event triggers are left out, because only a superuser can create them: %s.', replace(:'triggers', E'\n', ', '))
  WHERE :'triggers' <> '' AND NOT $is_admin;

-- The throwaway server of a verification has no clients.
SELECT format('note: The search_path of %1\$I does not find the tables of the schema %2\$I, which is named after a user of the source. '
    'To find them, run: ALTER ROLE %1\$I IN DATABASE %3\$I SET search_path = %2\$I, %4\$s;', current_user, s, current_database(), reset_val)
  FROM unnest(string_to_array(:'user_schemas', E'\n')) s, pg_settings
  WHERE name = 'search_path' AND current_user NOT IN (s, 'radial_verify')
  AND s <> ALL (string_to_array(translate(reset_val, '" ', ''), ','));
SQL
}

# in_trial runs a command as the login's user in the throwaway server.
in_trial() { PGHOST=$trial PGPORT=5432 PGDATABASE=trial PGSSLMODE=disable PGSSLROOTCERT='' PGPASSWORD='' PGUSER=$trial_user "$@"; }
trial_answers() { in_trial pg_isready; }

# The throwaway server gets the target's encoding, roles and extensions, about as many locks, and a user with the login's rights.
start_trial() {
  local facts encoding locks user=()
  facts=$(query <<<"SELECT getdatabaseencoding(), current_setting('max_locks_per_transaction')::bigint
    * (current_setting('max_connections')::int + 30) / 130, current_user") || return
  IFS='|' read -r encoding locks trial_user <<<"$facts"
  if ((EUID == 0)); then # PostgreSQL refuses to run as root.
    user=(setpriv --reuid=65534 --regid=65534 --clear-groups)
    chown 65534 "$trial"
  fi
  "${limited[@]}" "${user[@]}" initdb -D "$trial/data" -U radial_trial -A trust -E "$encoding" --locale=C --no-sync || return
  serve "${user[@]}" postgres -D "$trial/data" -h '' -k "$trial" -p 5432 -F -c shared_buffers=32MB -c max_wal_size=64MB -c autovacuum=off \
    -c max_locks_per_transaction=$((locks < 10 ? 10 : locks > 2000 ? 2000 : locks)) || return

  query <<SQL | PGCLIENTENCODING=UTF8 in_trial sql -U radial_trial -d postgres
SELECT format('CREATE ROLE %I;', rolname) FROM pg_roles WHERE rolname !~ '^pg_';
SELECT format('ALTER ROLE %I LOGIN %s; CREATE DATABASE trial OWNER %1\$I;', current_user, CASE WHEN $is_admin THEN 'SUPERUSER' END);
SELECT format('SELECT set_config(%L, %L, false); ALTER DATABASE trial SET search_path FROM CURRENT;', name, reset_val)
  FROM pg_settings WHERE name = 'search_path';
SELECT E'\\\\connect trial\n\\\\set ON_ERROR_STOP off';
SELECT format('CREATE SCHEMA IF NOT EXISTS %s AUTHORIZATION %I; CREATE EXTENSION IF NOT EXISTS %I SCHEMA %1\$s;',
  extnamespace::regnamespace, current_user, extname) FROM pg_extension ORDER BY oid;
SELECT format('GRANT USAGE ON FOREIGN DATA WRAPPER %I TO PUBLIC;', fdwname) FROM pg_foreign_data_wrapper
  WHERE has_foreign_data_wrapper_privilege(oid, 'USAGE');
SELECT format('CREATE SCHEMA IF NOT EXISTS %I; ALTER SCHEMA %1\$I OWNER TO radial_trial;', nspname) FROM pg_namespace
  WHERE oid IN ($schemas) AND NOT has_schema_privilege(oid, 'CREATE');
SELECT format('GRANT USAGE ON SCHEMA %I TO PUBLIC;', nspname) FROM pg_namespace WHERE has_schema_privilege(oid, 'USAGE');
SELECT format('REVOKE CREATE ON DATABASE trial FROM %I;', current_user) WHERE NOT has_database_privilege(current_database(), 'CREATE');
SQL
}

load_trial() { transaction '' --schema-only | in_trial execute; }

doubt() {
  query -v extensions="$(extensions)" -v offered="$(in_trial sql -c 'SELECT name FROM pg_available_extensions')" \
    -v error="$(grep -a -m 1 '^ERROR' "$trial/log")" <<'SQL'
SELECT reason FROM (
  SELECT 'the client''s image lacks these extensions of the target: ' || string_agg(name, ', ')
    FROM (SELECT name FROM pg_available_extensions UNION SELECT extname FROM pg_extension) known
    WHERE name = ANY (string_to_array(:'extensions', E'\n')) AND name <> ALL (string_to_array(:'offered', E'\n'))
  UNION ALL SELECT format('the target may have a locale or a file that the client''s image lacks (%s)', :'error')
    WHERE :'error' ~ 'could not (create locale|open|access)'
    OR EXISTS (SELECT FROM pg_collation WHERE strpos(:'error', format('collation "pg_catalog.%s"', collname)) > 0)
) reasons (reason) WHERE reason IS NOT NULL LIMIT 1;
SQL
}

# The throwaway server may have another version, so the target confirms its refusal in a transaction that is never committed.
check() {
  read_schema
  differences
  if is_empty || try_schema >/dev/null; then return; fi
  echo "A throwaway server has refused the schema, so the target tries it." >&2
  transaction "$wiping" --schema-only | execute || fail "The schema does not load. Nothing was changed."
}

load() {
  read_schema
  differences
  apply ''
}

# The transaction makes it needless to wait for the whole dump.
export_whole() { dump; }
overwrite() {
  check
  apply "$wiping"
}

origin=${OWNER:-$USERNAME}@$HOST/$DATABASE

# has_zstd reads the header of a dump without tables, because version 14 and earlier take the unknown method for no compression.
has_zstd() {
  pg_dump -w --format=custom --compress=zstd:1 --schema-only --exclude-schema='*' --no-sync --file="$HOME/probe" 2>/dev/null &&
    [[ $(pg_restore --list "$HOME/probe") == *'Compression: zstd'* ]]
}

backup() {
  local compression=1
  if has_zstd; then compression=zstd:1; fi
  dump_with --compress=$compression --file=database.dump
  printf %s "$origin" >ORIGIN
}

# Privileges return only to the database that they come from. Elsewhere, a role of the same name may be another tenant's.
restore() {
  [[ -e database.dump ]] || fail "This is no backup of PostgreSQL. Nothing was changed."
  check <database.dump
  schema=database.dump
  if [[ -e ORIGIN && $(<ORIGIN) == "$origin" ]] && (at_origin=true apply "$resetting $wiping" </dev/null); then return; fi
  note "All objects belong to the resource's user, and other roles need their privileges again."
  apply "$wiping" </dev/null
}
