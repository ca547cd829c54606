# Like a hosted server, this one sends no snapshot. Its databases have numbers.
serve() {
  local users=()
  for name in old new other; do users+=(--user $name on ">$PASSWORD" '~*' +@all -sync -psync -config); done
  redis-server --daemonize yes --pidfile pid --port 0 --tls-port 6379 --tls-cert-file server.crt --tls-key-file server.key \
    --tls-auth-clients no --requirepass unknown "${users[@]}"
  until DB=old cli ping; do sleep 0.1; done
}
cli() { REDISCLI_AUTH=$PASSWORD redis-cli -e --tls --cacert server.crt -h "$HOSTNAME" --user "$DB" -n ${#DB} "$@"; }
seed() {
  cli <<'REDIS'
RPUSH a first
SET "odd \"\\\n\x00\xff,&" ü
SETRANGE large 3000000 x
SET expiring 1 EX 100000
REDIS
}
change() { cli <<<$'RPUSH a second\nSET b b'; }
show() {
  cli <<'REDIS'
LRANGE a 0 -1
GET "odd \"\\\n\x00\xff,&"
GET b
REDIS
}
hold() { { echo ECHO connected && cat; } | cli; }
