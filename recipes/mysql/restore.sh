# Replaces the resource's database. MySQL can neither rename a database nor roll back its creation, so the backup must
# first load into a trial database.
set -euo pipefail
export MYSQL_PWD=$PASSWORD
trial=radial_restore_trial
sql() { mysql -h "$HOST" --user="$USERNAME" --default-character-set=utf8mb4 --binary-mode --max-allowed-packet=1G "$@"; }
drop() { sql -e "SET lock_wait_timeout = 60; DROP DATABASE IF EXISTS \`${1//\`/\`\`}\`"; }
# load leaves out the names of the backup's database and users, which this server may not have.
load() {
  local name='`([^`]|``)*`'
  drop "$1"
  sql -e "CREATE DATABASE \`${1//\`/\`\`}\`"
  gzip -dc database.sql.gz |
    LC_ALL=C sed -E "/^(\/\*!5[0-9]{4} |CREATE DEFINER=)/ s/DEFINER=$name@$name/DEFINER=CURRENT_USER/; s/^(ALTER DATABASE) $name/\1/" |
    sql --database="$1"
}

gzip -dc database.sql.gz | tail -n 1 | grep -q '^-- Dump completed' || {
  echo "The backup is incomplete or damaged. Nothing was changed." >&2
  exit 1
}
trap 'drop $trial || true' EXIT
load $trial
drop $trial
load "$DATABASE"
