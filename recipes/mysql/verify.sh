# shellcheck shell=bash
# Restores the backup in the working directory into a throwaway server, with the script $1, and checks every table. The server listens
# only on a socket, and runs no events. Further arguments are its options. LOAD_ONLY leaves out the checks.
set -euo pipefail
MYSQL_UNIX_PORT=$(mktemp -d)/mysql.sock
export MYSQL_UNIX_PORT HOST=localhost PORT=3306 USERNAME=radial_verify PASSWORD=none INTERNAL_KEY=none DATABASE=radial_verify
sql() { mysql -u root --default-character-set=utf8mb4 --socket="$MYSQL_UNIX_PORT" -N --raw "$@"; }
failed() { tail ../server.log >&2 && exit 1; }

options=(--datadir="$PWD/../server" --socket="$MYSQL_UNIX_PORT" --pid-file="$MYSQL_UNIX_PORT.pid" --skip-networking --loose-mysqlx=OFF
  --event-scheduler=DISABLED --skip-log-bin --performance-schema=OFF --innodb-flush-log-at-trx-commit=0 --skip-innodb-doublewrite
  --secure-file-priv=NULL)
mysqld "${options[@]}" --initialize-insecure &>../server.log || failed
mysqld "${options[@]}" "${@:2}" &>../server.log &
server=$!
trap 'kill -KILL $server' EXIT
until sql -e 'DO 1' 2>/dev/null; do
  kill -0 $server || failed
  sleep 0.2
done
sql -e "CREATE DATABASE $DATABASE; CREATE USER $USERNAME IDENTIFIED BY '$PASSWORD'; GRANT ALL ON \`radial%\`.* TO $USERNAME"

# The official image names another socket in its configuration, which only a file of the user overrides.
export HOME=${MYSQL_UNIX_PORT%/*}
printf '[client]\nsocket=%s\n' "$MYSQL_UNIX_PORT" >"$HOME/.my.cnf"
RESTORE_TRIAL=none bash -c "$1"
[[ -z ${LOAD_ONLY-} ]] || exit 0

each_table() {
  sql -e "SELECT CONCAT('$1 \`', REPLACE(table_name, '\`', '\`\`'), '\`;') FROM information_schema.tables
    WHERE table_schema = '$DATABASE' AND table_type = 'BASE TABLE'" | sql $DATABASE
}
each_table 'CHECK TABLE' >../checks
if grep -i $'\terror\t' ../checks >&2; then exit 1; fi
each_table 'SELECT COUNT(*) FROM' >../counts
awk '{ rows += $1 } END { printf "proved %d %.0f\n", NR, rows }' ../counts
