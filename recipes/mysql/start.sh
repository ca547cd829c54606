# Starts MySQL. The first pod is the primary, and the others replicate it by GTID.
set -euo pipefail
primary=$NAME-0.$DOMAIN
data=$PWD/mysql
new=$data.new # It becomes the data directory only when it is complete.
socket=--socket=/tmp/mysql.sock
options=("$socket" --pid-file=/tmp/mysql.pid --skip-name-resolve --host-cache-size=0 --loose-mysqlx=OFF
  --server-id=$((${HOSTNAME##*-} + 1)) --gtid-mode=ON --enforce-gtid-consistency=ON --relay-log=relay --relay-log-recovery
  --loose-binlog-expire-logs-seconds=259200)
as_internal() { MYSQL_PWD=$INTERNAL_KEY "$@" -u radial_replication; }
answers() { as_internal mysql -h "$1" --connect-timeout=5 -e 'DO 1' 2>/dev/null; }
# literal prints its argument as an SQL string on one line.
literal() { printf "'%s'" "$(printf %s "$1" | sed -z "s/[\\\\']/&&/g; s/\n/\\\\n/g")"; }

administrator() {
  echo "CREATE USER IF NOT EXISTS $1;"
  echo "ALTER USER $1 IDENTIFIED BY $(literal "$2");"
  echo "GRANT ALL ON *.* TO $1 WITH GRANT OPTION;"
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
  mysqld "${options[@]}" --datadir="$new" --event-scheduler=OFF --max-allowed-packet=1G &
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

if [[ ! -d $data ]]; then
  rm -rf "$new"
  mysqld --initialize-insecure --datadir="$new"
  source=$primary
  [[ $HOSTNAME != "$NAME-0" ]] || find_source
  [[ -z $source ]] || copy_from "$source"
  mv "$new" "$data"
fi

# Each server applies the users and the database by itself at every start.
{
  echo "SET NAMES utf8mb4;"
  echo "SET sql_log_bin = 0, sql_mode = '';"
  administrator "root@localhost" "$PASSWORD"
  administrator "$(literal "$USERNAME")" "$PASSWORD"
  administrator radial_replication "$INTERNAL_KEY"
  echo "CREATE DATABASE IF NOT EXISTS \`${DATABASE//\`/\`\`}\`;"
} >/tmp/init.sql

[[ $HOSTNAME == "$NAME-0" ]] || options+=(--super-read-only --skip-replica-start --event-scheduler=OFF)
{
  until answers 127.0.0.1; do sleep 1; done
  [[ $HOSTNAME == "$NAME-0" ]] || as_internal mysql -h 127.0.0.1 <<SQL
CHANGE REPLICATION SOURCE TO SOURCE_HOST = '$primary', SOURCE_USER = 'radial_replication', SOURCE_PASSWORD = '$INTERNAL_KEY',
  SOURCE_AUTO_POSITION = 1, SOURCE_SSL = 1, SOURCE_CONNECT_RETRY = 5, SOURCE_RETRY_COUNT = 1000000;
START REPLICA;
SQL
  touch /tmp/started
} &
exec mysqld "${options[@]}" --datadir="$data" --init-file=/tmp/init.sql
