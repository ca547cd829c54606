# Starts MySQL. The first pod is the primary, and the others replicate it by GTID.
set -euo pipefail
primary=$NAME-0.$DOMAIN
data=$PWD/mysql
new=$data.new # It becomes the data directory only when it is complete.
socket=--socket=/tmp/mysql.sock
options=("$socket" --pid-file=/tmp/mysql.pid --skip-name-resolve --host-cache-size=0 --loose-mysqlx=OFF
  --server-id=$((${HOSTNAME##*-} + 1)) --gtid-mode=ON --enforce-gtid-consistency=ON --relay-log=relay --relay-log-recovery
  --loose-binlog-expire-logs-seconds=259200)
# An owner needs this to create triggers and functions, and any server to load a copy of them. The log has rows, so it is safe.
options+=(--loose-log-bin-trust-function-creators)
as_internal() { MYSQL_PWD=$INTERNAL_KEY "$@" -u radial_replication; }
answers() { as_internal mysql -h "$1" --connect-timeout=5 -e 'DO 1' 2>/dev/null; }
session="SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO', time_zone = '+00:00', group_concat_max_len = 1 << 24, max_execution_time = 0,
  net_write_timeout = 86400, sql_select_limit = ~0"
ask() { as_internal mysql -h "$1" --init-command="$session" --default-character-set=utf8mb4 --max-allowed-packet=1G --raw --quick -N; }
# literal prints its argument as an SQL string on one line.
literal() { printf "'%s'" "$(printf %s "$1" | sed -z "s/[\\\\']/&&/g; s/\n/\\\\n/g")"; }
# prepared wraps a statement in a string, because the reader of the init file takes a quote between backticks for the start of one.
prepared() { printf '%s\n' "PREPARE wrapped FROM $(literal "$1");" 'EXECUTE wrapped;'; }

account() {
  echo "CREATE USER IF NOT EXISTS $1;"
  echo "ALTER USER $1 IDENTIFIED BY $(literal "$2");"
}

administrator() {
  account "$@"
  echo "GRANT ALL ON *.* TO $1 WITH GRANT OPTION;"
}

# An owner can also rotate its password, back up all routines, and restore into a trial database. A grant reads _ and % as wildcards.
owner() {
  local name
  account "$@"
  for name in "$DATABASE" radial_restore_trial; do
    prepared "GRANT ALL ON \`$(printf %s "$name" | sed 's/[\\_%]/\\&/g; s/`/``/g')\`.* TO $1"
  done
  echo "GRANT USAGE /*!80020 , APPLICATION_PASSWORD_ADMIN, SHOW_ROUTINE */ ON *.* TO $1;"
}

# load_time_zones fills the tables of a server that has none, in one transaction. No client reaches a replica while it is writable.
load_time_zones() {
  local zones read_only
  read -r zones read_only < <(as_internal mysql -h 127.0.0.1 -N -e 'SELECT COUNT(*), @@super_read_only FROM mysql.time_zone_name')
  [[ $zones == 0 ]] || return 0
  { echo 'SET sql_log_bin = 0, GLOBAL super_read_only = 0;' && mysql_tzinfo_to_sql /usr/share/zoneinfo 2>/dev/null; } |
    as_internal mysql -h 127.0.0.1 -D mysql || echo "Warning: the image's time zones cannot be loaded, so their names are unknown."
  as_internal mysql -h 127.0.0.1 -e "SET GLOBAL super_read_only = $read_only"
}

# The position is the number of transactions, once the server has applied those that it received.
position() {
  local gtids range count=0
  gtids=$(as_internal mysql -h "$1" --connect-timeout=5 -N -r -e "SELECT CONCAT(':', @@gtid_executed) WHERE NOT EXISTS (
    SELECT 1 FROM performance_schema.replication_connection_status JOIN performance_schema.replication_applier_status a USING (channel_name)
    WHERE a.service_state = 'ON' AND NOT GTID_SUBSET(received_transaction_set, @@gtid_executed))") && [[ $gtids ]] || return 1
  for range in ${gtids//[:,]/ }; do
    [[ ! $range =~ ^[0-9]+(-[0-9]+)?$ ]] || count=$((count + ${range#*-} - ${range%-*} + 1))
  done
  echo $count
}

# float_queries prints the queries with which the server $1 writes each table that has a FLOAT again, in one transaction. They return the
# beginning of an INSERT, and a line of values for each row.
float_queries() {
  ask "$1" <<'SQL'
SELECT CONCAT('SELECT ', QUOTE(CONCAT('BEGIN; DELETE FROM ', MIN(tab), ';')), '; ',
  'SELECT ', QUOTE(CONCAT('INSERT INTO ', MIN(tab), ' (', GROUP_CONCAT(col ORDER BY position), ') VALUES')), '; ',
  'SELECT CONCAT("(", ', GROUP_CONCAT('IF(', col, ' <=> NULL, "NULL", ', REPLACE(CASE
    WHEN type = 'float' THEN 'CONCAT(? + 0e0)'
    WHEN type IN ('bit', 'enum', 'set') THEN 'CONCAT(CAST(? AS UNSIGNED))'
    WHEN type REGEXP 'char|text|binary|blob|geom|point|linestring|polygon|vector' THEN 'CONCAT("x''", HEX(?), "''")'
    ELSE 'QUOTE(CONVERT(? USING utf8mb4))' END, '?', col), ')' ORDER BY position SEPARATOR ', ",", '),
  ', ")") FROM ', MIN(tab), '; SELECT "COMMIT;";')
FROM (SELECT ordinal_position position, CONVERT(data_type USING utf8mb4) type,
    CONCAT('`', REPLACE(CONVERT(table_schema USING utf8mb4), '`', '``'), '`.`',
      REPLACE(CONVERT(table_name USING utf8mb4), '`', '``'), '`') tab,
    CONCAT('`', REPLACE(CONVERT(column_name USING utf8mb4), '`', '``'), '`') col
  FROM information_schema.columns JOIN information_schema.tables USING (table_schema, table_name)
  WHERE table_schema <> 'mysql' AND engine = 'InnoDB' AND generation_expression = '') columns
GROUP BY HEX(tab) HAVING SUM(type = 'float')
SQL
}

# inserts joins those lines to statements of a megabyte. It fails at the NULL that takes the place of a row above max_allowed_packet.
inserts() {
  LC_ALL=C awk '/^NULL$/ { exit 1 }
    size && (!/^\(/ || size + length($0) > 1000000) { print ";"; size = 0 }
    /^INSERT INTO / { beginning = $0; next }
    /^\(/ { printf "%s%s", size ? "," : beginning " ", $0; size += length($0); next }
    { print }'
}

# load_from loads all data of the server $1 into the temporary one.
load_from() {
  local floats programs zones table
  local dump=(as_internal mysqldump -h "$1" --all-databases --single-transaction --max-allowed-packet=1G)
  local whole=("${dump[@]}" --routines --events --set-gtid-purged=ON --source-data=2)
  local load=(mysql "$socket" -u root --max-allowed-packet=1G)

  # A source without time zones may be loading them, which would break the dump. This server then loads its own.
  zones=$(ask "$1" <<<'SELECT COUNT(*) FROM mysql.time_zone_name')
  for table in time_zone{,_name,_transition,_transition_type,_leap_second}; do
    ((zones > 0)) || whole+=("--ignore-table=mysql.$table")
  done

  # mysqldump fails to look for routines and events in a database with a quote or a backslash in its name, even if it has none.
  if [[ $DATABASE == *[\'\"\\]* ]]; then
    programs=$(ask "$1" <<<"SELECT 1 FROM information_schema.routines WHERE routine_schema <> 'sys';
      SELECT 1 FROM information_schema.events")
    [[ $programs ]] || whole+=(--skip-routines --skip-events)
  fi

  # mysqldump rounds a FLOAT to six digits. A replica does not change while its primary is down, so its rows can be read a second time.
  floats=$(float_queries "$1")
  if [[ -z $floats || $1 == "$primary" ]]; then
    "${whole[@]}" | "${load[@]}"
    [[ -z $floats ]] || echo "Warning: the FLOAT values in this copy are rounded to six digits."
    return
  fi
  load+=(--binary-mode --default-character-set=utf8mb4 --init-command="$session, sql_log_bin = 0, foreign_key_checks = 0")
  "${whole[@]}" --skip-triggers | "${load[@]}"
  ask "$1" <<<"$floats" | inserts | "${load[@]}" || echo "Warning: some FLOAT values in this copy are rounded to six digits."
  "${dump[@]}" --no-data --no-create-info --no-create-db --set-gtid-purged=OFF | "${load[@]}"
}

# copy_from waits for the server $1 and copies its data. Until that answers, an empty primary can ask this server for
# its position, which is 0. Nobody else can log in over the network.
copy_from() {
  mysqld "${options[@]}" --datadir="$new" --event-scheduler=OFF --max-allowed-packet=1G --loose-restrict-fk-on-non-standard-key=OFF &
  local server=$!
  until mysql "$socket" -u root -e 'DO 1' 2>/dev/null; do
    kill -0 $server
    sleep 1
  done
  if [[ $1 == "$primary" ]]; then
    mysql "$socket" -u root <<<"SET sql_log_bin = 0; $(administrator radial_replication "$INTERNAL_KEY")"
    until answers "$1"; do sleep 1; done
    mysql "$socket" -u root <<<"SET sql_log_bin = 0; DROP USER radial_replication;"
  fi
  echo "The volume is empty: copying the data from $1."
  load_from "$1"
  kill $server
  wait $server
}

# size_cache gives the buffer pool three quarters of the requested memory beyond the 512 MiB that the server needs anyway, unless the
# settings or the image configure the pool. The server would round the size up to 128 MiB for each instance.
size_cache() {
  local pool=$(((${MEMORY_REQUEST:-0} - 512) * 3 / 4)) instances
  ((pool >= 256)) || return 0
  [[ ! "${SETTINGS-} $(mysqld --print-defaults)" =~ innodb.(buffer.pool.(size|chunk|instances)|dedicated) ]] || return 0

  instances=$((pool < 2048 ? 1 : pool < 8192 ? 2 : 8))
  options+=("--innodb-buffer-pool-instances=$instances" "--innodb-buffer-pool-size=$((pool - pool % (128 * instances)))M")
}

# With its default log buffer and tables of statistics, a server that has filled its pool would not fit into 512 MiB.
shrink_buffers() {
  ((${MEMORY_REQUEST:-0} > 0 && MEMORY_REQUEST < 1024)) || return 0
  [[ ! $(mysqld --print-defaults) =~ performance.schema|innodb.log.buffer ]] || return 0

  options+=(--innodb-log-buffer-size=16M --loose-performance-schema-error-size=0 --loose-performance-schema-digests-size=1000
    --loose-performance-schema-events-statements-history-long-size=100)
}

size_cache
shrink_buffers
for setting in ${SETTINGS-}; do options+=("--$setting"); done

if [[ ! -d $data ]]; then
  rm -rf "$new"
  mysqld --initialize-insecure --datadir="$new"
  source=$primary
  [[ $HOSTNAME != "$NAME-0" ]] || find_source
  # The file unprivileged marks data whose user is no administrator. A copy is like its source.
  if [[ $source ]]; then
    copy_from "$source"
    UNPRIVILEGED=$(as_internal mysql -h "$source" -N -e "SELECT 'true' FROM mysql.user WHERE user = 'radial_admin' AND host = '%'")
  else
    refuse_init_scripts
  fi
  [[ ${UNPRIVILEGED-} != true || $USERNAME == radial_admin ]] || touch "$new/unprivileged"
  mv "$new" "$data"
fi

# A replica stores at most 32 characters of its password, so the account accepts a longer key with that many too.
replication_key=${INTERNAL_KEY:0:32}

# Each server applies the users and the database by itself at every start.
{
  echo "SET NAMES utf8mb4;"
  echo "SET sql_log_bin = 0, sql_mode = '';"
  echo "SET collation_server = @@global.collation_server;" # This session begins with the built-in one, not that of my.cnf.
  if [[ -e $data/unprivileged ]]; then
    administrator root@localhost "$INTERNAL_KEY"
    administrator radial_admin "$INTERNAL_KEY"
    owner "$(literal "$USERNAME")" "$PASSWORD"
  else
    administrator root@localhost "$PASSWORD"
    administrator "$(literal "$USERNAME")" "$PASSWORD"
  fi
  administrator radial_replication "$replication_key"
  [[ $replication_key == "$INTERNAL_KEY" ]] ||
    echo "ALTER USER radial_replication IDENTIFIED BY $(literal "$INTERNAL_KEY") /*!80014 RETAIN CURRENT PASSWORD */;"
  prepared "CREATE DATABASE IF NOT EXISTS \`${DATABASE//\`/\`\`}\`"
} >/tmp/init.sql

[[ $HOSTNAME == "$NAME-0" ]] || options+=(--super-read-only --skip-replica-start --event-scheduler=OFF)
{
  until answers 127.0.0.1; do sleep 1; done
  load_time_zones
  [[ $HOSTNAME == "$NAME-0" ]] || as_internal mysql -h 127.0.0.1 <<SQL
CHANGE REPLICATION SOURCE TO SOURCE_HOST = '$primary', SOURCE_USER = 'radial_replication', SOURCE_PASSWORD = '$replication_key',
  SOURCE_AUTO_POSITION = 1, SOURCE_SSL = 1, SOURCE_CONNECT_RETRY = 5, SOURCE_RETRY_COUNT = 1000000;
START REPLICA;
SQL
  touch /tmp/started
} &
exec mysqld "${options[@]}" --datadir="$data" --init-file=/tmp/init.sql
