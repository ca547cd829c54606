export MYSQL_PWD=$PASSWORD
declare -A modes=([disable]=DISABLED [prefer]=PREFERRED [require]=REQUIRED [verify-ca]=VERIFY_CA [verify-full]=VERIFY_IDENTITY)
options=(--protocol=TCP --host="$HOST" --port="$PORT" --user="$USERNAME" --ssl-mode="${modes[$TLS]}" --get-server-public-key
  --default-character-set=utf8mb4 --max-allowed-packet=1G)
if [[ $TLS == verify-* ]]; then
  for bundle in "$ca" /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/certs/ca-certificates.crt; do [[ ! -e $bundle ]] || break; done
  options+=(--ssl-ca="$bundle")
fi

sql() { mysql "${options[@]}" --connect-timeout=20 --binary-mode --batch --raw --skip-column-names --database="$DATABASE" "$@"; }

contents="(SELECT IF(table_type = 'VIEW', 'VIEW', 'TABLE') kind, HEX(table_name) hex FROM information_schema.tables
    WHERE table_schema = DATABASE()
  UNION ALL SELECT IF(routine_type = 'FUNCTION', 'FUNCTION', 'PROCEDURE'), HEX(routine_name) FROM information_schema.routines
    WHERE routine_schema = DATABASE()
  UNION ALL SELECT 'TRIGGER', HEX(trigger_name) FROM information_schema.triggers WHERE trigger_schema = DATABASE()
  UNION ALL SELECT 'EVENT', HEX(event_name) FROM information_schema.events WHERE event_schema = DATABASE()) contents"
name='CONVERT(UNHEX(hex) USING utf8mb4)' # The names have different collations, which a union cannot mix.
quoted="CONCAT('\`', REPLACE($name, '\`', '\`\`'), '\`')"

# MariaDB has no server_uuid. A replica has the transactions of its primary, under that server's uuid.
identify() {
  local variables id database uuid='[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}'
  database=$(sql -e 'SELECT HEX(DATABASE())')
  variables=$(sql -e "SHOW GLOBAL VARIABLES WHERE variable_name = 'server_uuid'")
  id=${variables##*[[:space:]]}
  [[ $id ]] || id=$(sql -e "SELECT CONCAT_WS(':', @@hostname, @@port, @@server_id)")
  printf '%s\n' "is $id/$database" "reads $id/$database"
  sql -e "SHOW GLOBAL VARIABLES WHERE variable_name = 'gtid_executed' AND @@read_only" | sed -nE "s|.*($uuid).*|reads \1/$database|p"
}

objects() { sql -e "SELECT CONCAT('object ', $name) FROM $contents"; }

sessions() {
  sql -e "SELECT CONCAT('session ', id, ' of user ', user, ' from ', host) FROM information_schema.processlist
    WHERE db = DATABASE() AND id <> CONNECTION_ID() AND user <> 'system user'"
}

count() {
  sql -e "SELECT CONCAT('SELECT CONCAT(''table '', COUNT(*), '' '', _utf8mb4 0x', hex, ') FROM ', $quoted, ';') FROM $contents
    WHERE kind = 'TABLE'" | sql
  sql -e "SELECT CONCAT('object ', LOWER(kind), ' ', $name) FROM $contents WHERE kind <> 'TABLE'"
}

dump() {
  mysqldump "${options[@]}" --single-transaction --routines --events --hex-blob --no-tablespaces --set-gtid-purged=OFF \
    --column-statistics=0 --skip-add-locks --skip-add-drop-table -- "$DATABASE"
}

# portable leaves out the names of the dump's database and users, and fails if the dump is incomplete.
portable() {
  local name='`([^`]|``)*`'
  LC_ALL=C sed -E "/^(\/\*!5[0-9]{4} |CREATE DEFINER=)/ s/DEFINER=$name@$name/DEFINER=CURRENT_USER/; s/^(ALTER DATABASE) $name/\1/
    \$ { /^-- Dump completed/! Q1 }"
}

# The client would repeat a failed statement, with its rows, beside the error.
load() { portable | sql 2>&1 | sed -n '/^ERROR/p' >&2; }

# With a binary log, a server lets an ordinary owner create functions and triggers only if it is told to trust them.
check() {
  local programs probe=radial_probe_$RANDOM$RANDOM
  programs=$(portable | LC_ALL=C sed -nE 's/^(CREATE DEFINER=CURRENT_USER FUNCTION|\/\*!50003 CREATE.*50003 TRIGGER) .*/x/p') ||
    fail "The dump is incomplete or damaged. Nothing was changed."
  [[ -z $programs ]] || sql -e "CREATE FUNCTION $probe() RETURNS int DETERMINISTIC RETURN 1; DROP FUNCTION $probe" ||
    fail "The dump has functions or triggers, which this user cannot create. Nothing was changed."
}

# The database itself stays, because its owner may be unable to create it again.
wipe() {
  sql -e "SELECT CONCAT('DROP ', kind, ' IF EXISTS ', $quoted, ';') FROM $contents WHERE kind <> 'TRIGGER'" |
    sql --init-command='SET foreign_key_checks = 0, lock_wait_timeout = 60'
}

backup() { dump | gzip >database.sql.gz; }

restore() {
  [[ -e database.sql.gz ]] || fail "This is no backup of MySQL. Nothing was changed."
  replace_with gzip -dc database.sql.gz
}
