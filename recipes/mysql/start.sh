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
  as_internal mysqldump -h "$1" --all-databases --single-transaction --routines --events --set-gtid-purged=ON \
    --source-data=2 --max-allowed-packet=1G | mysql "$socket" -u root --max-allowed-packet=1G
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

# Each server applies the users and the database by itself at every start.
{
  echo "SET NAMES utf8mb4;"
  echo "SET sql_log_bin = 0, sql_mode = '';"
  if [[ -e $data/unprivileged ]]; then
    administrator root@localhost "$INTERNAL_KEY"
    administrator radial_admin "$INTERNAL_KEY"
    owner "$(literal "$USERNAME")" "$PASSWORD"
  else
    administrator root@localhost "$PASSWORD"
    administrator "$(literal "$USERNAME")" "$PASSWORD"
  fi
  administrator radial_replication "$INTERNAL_KEY"
  prepared "CREATE DATABASE IF NOT EXISTS \`${DATABASE//\`/\`\`}\`"
} >/tmp/init.sql

[[ $HOSTNAME == "$NAME-0" ]] || options+=(--super-read-only --skip-replica-start --event-scheduler=OFF)
{
  until answers 127.0.0.1; do sleep 1; done
  load_time_zones
  [[ $HOSTNAME == "$NAME-0" ]] || as_internal mysql -h 127.0.0.1 <<SQL
CHANGE REPLICATION SOURCE TO SOURCE_HOST = '$primary', SOURCE_USER = 'radial_replication', SOURCE_PASSWORD = '$INTERNAL_KEY',
  SOURCE_AUTO_POSITION = 1, SOURCE_SSL = 1, SOURCE_CONNECT_RETRY = 5, SOURCE_RETRY_COUNT = 1000000;
START REPLICA;
SQL
  touch /tmp/started
} &
exec mysqld "${options[@]}" --datadir="$data" --init-file=/tmp/init.sql
