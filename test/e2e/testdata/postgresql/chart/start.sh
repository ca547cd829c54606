# Like the official image, this server takes its password only at its first start.
set -e
if [[ ! -d /data/db ]]; then
  initdb -D /data/db -U postgres --auth=scram-sha-256 --pwfile=<(echo "$PASSWORD") --no-sync
  echo "host all all all scram-sha-256" >>/data/db/pg_hba.conf
fi
exec postgres -D /data/db -c 'listen_addresses=*' -c unix_socket_directories=
