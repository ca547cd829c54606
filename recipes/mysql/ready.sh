# A replica is ready while it follows the primary. While that is down, the last verdict remains, so that reads go on.
# Without TLS, some drivers can log in only while the server has the password in its cache. This login puts it there.
MYSQL_PWD=$PASSWORD timeout 4 mysql -h 127.0.0.1 --default-character-set=utf8mb4 --user="$USERNAME" -e 'DO 1' 2>/dev/null
[[ $HOSTNAME != "$NAME-0" ]] || exec bash -c ': </dev/tcp/127.0.0.1/3306'
ask() { MYSQL_PWD=$INTERNAL_KEY timeout 4 mysql -h "$1" -u radial_replication -N -e "$2"; }
state=$(ask 127.0.0.1 "SELECT c.service_state, a.service_state,
  REPLACE(GTID_SUBTRACT(@@gtid_executed, CONCAT(@@server_uuid, ':1-9223372036854775806')), CHAR(10), '')
  FROM performance_schema.replication_connection_status c JOIN performance_schema.replication_applier_status a USING (channel_name)") ||
  exit
read -r receiver applier applied <<<"$state"
# MySQL also replicates a primary that lacks transactions of the replica, although their data then differs.
if contained=$(ask "$NAME-0.$DOMAIN" "SELECT GTID_SUBSET('$applied', @@gtid_executed)" 2>/dev/null); then
  [[ "$receiver $applier $contained" == "ON ON 1" ]] && exec touch /tmp/following
elif [[ -e /tmp/following && $receiver != OFF && $applier == ON ]]; then
  exit 0
fi
rm -f /tmp/following
echo "The replica does not follow $NAME-0. If its log shows that it cannot, delete its claim and its pod to rebuild it."
exit 1
